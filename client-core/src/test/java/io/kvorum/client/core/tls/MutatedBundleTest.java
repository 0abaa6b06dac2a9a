package io.kvorum.client.core.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Changes one block of a bundle in the ways that editors, shells, and templates do. The result
/// must have every block, or be refused with the file and a line of that block.
class MutatedBundleTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int CASES = Boolean.getBoolean("kvorum.exhaustive") ? 50_000 : 1_000;
  private static final int BLOCKS = 3;

  /// Changes that leave the block readable.
  private static final List<UnaryOperator<String>> HARMLESS =
      List.of(
          block -> block.replaceAll("(?m)^", "    "),
          block -> block.replaceAll("(?m)^", "\t"),
          block -> block.replaceAll("(?m)^", "\u00a0"),
          block -> " " + block,
          block -> block.replace("\n", " \n"),
          block -> block.replace("\n", "\r\n"),
          block -> block.replace("\n", "\r"),
          block -> block.replace("\n", "\n\n"),
          block -> block.replace("\n", " "),
          block -> "\uFEFF" + block,
          block -> "subject=CN=Front-End CA, L=Zürich\n-----\n" + block,
          String::strip);

  private final Random random = new Random(SEED);

  @ParameterizedTest
  @ValueSource(strings = {"CERTIFICATE", "X509 CRL"})
  void bundle_withOneBlockChanged_losesNoBlockInSilence(String label) throws Exception {
    boolean isCrl = label.endsWith("CRL");
    Pem.Parser<List<?>> parser = isCrl ? Pem::revocationLists : Pem::certificates;
    List<byte[]> encoded = new ArrayList<>();
    for (int i = 0; i < BLOCKS; i++) {
      X509Bundle ca =
          new CertificateBuilder()
              .subject("CN=ca" + i)
              .setIsCertificateAuthority(true)
              .buildSelfSigned();
      encoded.add(isCrl ? revocationList(i) : ca.getCertificate().getEncoded());
    }

    for (int i = 0; i < CASES; i++) {
      int changed = random.nextInt(BLOCKS);
      boolean isHarmless = random.nextInt(4) == 0;
      ByteArrayOutputStream file = new ByteArrayOutputStream();
      long firstLine = 0;
      for (int block = 0; block < BLOCKS; block++) {
        String text = pem(label, encoded.get(block));
        if (block == changed) {
          firstLine = file.toString(UTF_8).lines().count() + 1;
          file.writeBytes(isHarmless ? reformat(text) : damage(text, encoded.get(block)));
        } else {
          file.writeBytes(text.getBytes(UTF_8));
        }
      }
      String description = "seed " + SEED + ", case " + i + ":\n" + file.toString(ISO_8859_1);

      try {
        assertThat(Pem.parse(Path.of("bundle"), file.toByteArray(), parser))
            .as(description)
            .hasSize(BLOCKS);
      } catch (GeneralSecurityException e) {
        assertThat(isHarmless).as("%s%n%s", description, e).isFalse();
        assertThat(e).as(description).hasMessageMatching("(?s)bundle: line \\d+: .+");
        long line = Long.parseLong(String.valueOf(e.getMessage()).split("[ :]+", -1)[2]);
        assertThat(line).as(description).isGreaterThanOrEqualTo(firstLine);
      }
    }
  }

  private byte[] reformat(String block) {
    return HARMLESS.get(random.nextInt(HARMLESS.size())).apply(block).getBytes(UTF_8);
  }

  private byte[] damage(String block, byte[] der) {
    List<String> lines = new ArrayList<>(block.lines().toList());
    int at = random.nextInt(block.length());
    return switch (random.nextInt(8)) {
      case 0 -> block.getBytes(random.nextBoolean() ? UTF_16 : UTF_16LE);
      case 1 -> der;
      case 2 -> (Base64.getEncoder().encodeToString(block.getBytes(UTF_8)) + "\n").getBytes(UTF_8);
      case 3 -> {
        lines.remove(random.nextInt(lines.size()));
        yield (String.join("\n", lines) + "\n").getBytes(UTF_8);
      }
      case 4 -> (block.substring(0, Math.max(at, "-----BEGIN ".length())) + "\n").getBytes(UTF_8);
      case 5 -> {
        String typo = List.of("", "x", " ", "\n", "#", ":").get(random.nextInt(6));
        yield (block.substring(0, at) + typo + block.substring(at + 1)).getBytes(UTF_8);
      }
      default ->
          List.of(
                  block.replace("-----", "----"),
                  block.replace("-----", "\u2014\u2013"),
                  block.replace("\n", "\\n"),
                  block.replaceAll("(?m)^", "> "),
                  block.replaceAll("(?m)^-----.*\n", ""),
                  block.replaceAll("CERTIFICATE|X509 CRL", "PKCS7"),
                  block.replace("BEGIN", "begin").replace("END", "end"),
                  "# a comment without a line break" + block)
              .get(random.nextInt(8))
              .getBytes(UTF_8);
    };
  }

  /// Returns an empty list with a made-up signature, which parsing does not verify.
  private static byte[] revocationList(int number) {
    byte[] algorithm = Der.sequence(Der.oid("1.2.840.10045.4.3.2"));
    byte[] commonName = Der.sequence(Der.oid("2.5.4.3"), tagged(0x0c, bytes("ca" + number)));
    byte[] list =
        Der.sequence(
            Der.integer(BigInteger.ONE),
            algorithm,
            Der.sequence(tagged(0x31, commonName)),
            tagged(0x17, bytes("270101000000Z")));
    return Der.sequence(list, algorithm, Der.bitString(bytes("signature".repeat(8 + number))));
  }

  private static byte[] tagged(int tag, byte[] content) {
    byte[] value = Der.octetString(content);
    value[0] = (byte) tag;
    return value;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String pem(String label, byte[] der) {
    String base64 = Base64.getMimeEncoder(64, bytes("\n")).encodeToString(der);
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n".formatted(label, base64);
  }
}
