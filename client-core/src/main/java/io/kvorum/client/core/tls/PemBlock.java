package io.kvorum.client.core.tls;

import io.kvorum.client.core.Utf8;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The text between a `BEGIN` and an `END` marker of a PEM file.
///
/// PEM allows any text around its blocks, so the usual parser takes a damaged block for such text.
/// In a revocation list, that admits a revoked client. This parser accounts for every line instead.
/// White space never matters, and a line that begins with `#` is a comment. Any other line belongs
/// to a well-formed block, or shows no trace of one. Otherwise, the file is refused.
///
/// @param line the number of the line with the `BEGIN` marker
/// @param isEncrypted whether the block is a private key that needs a passphrase
record PemBlock(String label, int line, String base64, boolean isEncrypted) {
  private static final Pattern MARKER =
      Pattern.compile("-----(BEGIN|END) ([A-Z0-9 .#]{1,64})-----");

  /// Includes the byte order mark of a file that was appended to one without a final line break.
  private static final Pattern SPACE = Pattern.compile("[\\s\\h\uFEFF]");

  /// What remains of a damaged block: part of a marker, or a full line of Base64. A fingerprint in
  /// hexadecimal is no such line.
  private static final Pattern REMNANT =
      Pattern.compile(
          "\\p{Pd}{2}(?i:BEGIN|END)|^(?!\\p{XDigit}++$)[A-Za-z0-9][A-Za-z0-9+/]{59,}+=*+$");

  /// The labels of blocks that [Pem] reads, or that hold neither a certificate nor a revocation.
  private static final Pattern KNOWN_LABEL =
      Pattern.compile(".*(CERTIFICATE|CRL|KEY|PARAMETERS|REQUEST)");

  /// Returns the blocks of a file, in order.
  static List<PemBlock> parseAll(byte[] file) throws CertificateException {
    Scanner scanner = new Scanner();
    try {
      for (String line : Utf8.lines(file)) {
        scanner.addLine(line);
      }
    } catch (Utf8.MalformedTextException e) {
      throw new CertificateException(e.getMessage(), e);
    }
    scanner.checkOutsideBlock();
    return scanner.blocks;
  }

  byte[] content() throws CertificateException {
    try {
      return Base64.getDecoder().decode(base64);
    } catch (IllegalArgumentException e) {
      throw error("the block is not valid Base64");
    }
  }

  CertificateException error(String cause) {
    return error(line, cause);
  }

  private static CertificateException error(int line, String cause) {
    return new CertificateException("line " + line + ": " + cause);
  }

  private static final class Scanner {
    private final List<PemBlock> blocks = new ArrayList<>();
    private final StringBuilder base64 = new StringBuilder();
    private int line;
    private String label = ""; // empty between blocks
    private int firstLine;
    private boolean isEncrypted;

    void addLine(String text) throws CertificateException {
      line++;
      Matcher marker = MARKER.matcher(text);
      int start = 0;
      while (true) {
        boolean hasMarker = marker.find();
        String before = text.substring(start, hasMarker ? marker.start() : text.length());
        String compact = SPACE.matcher(before).replaceAll("");
        if (label.isEmpty() && compact.startsWith("#")) {
          return;
        }
        addText(before, compact);
        if (!hasMarker) {
          return;
        }
        if (marker.group(1).equals("BEGIN")) {
          begin(marker.group(2));
        } else {
          end(marker.group(2));
        }
        start = marker.end();
      }
    }

    private void addText(String text, String compact) throws CertificateException {
      if (label.isEmpty()) {
        if (REMNANT.matcher(text.strip()).find()) {
          throw error(line, "this belongs to a block whose BEGIN line is missing or damaged");
        }
      } else if (compact.contains(":") && base64.isEmpty()) { // a header, as in `Name: value`
        isEncrypted |= compact.equals("Proc-Type:4,ENCRYPTED");
      } else {
        base64.append(compact);
      }
    }

    private void begin(String newLabel) throws CertificateException {
      checkOutsideBlock();
      if (!KNOWN_LABEL.matcher(newLabel).matches()) {
        throw error(line, "a block of type " + newLabel + " is not supported");
      }
      label = newLabel;
      firstLine = line;
      isEncrypted = label.equals("ENCRYPTED PRIVATE KEY");
      base64.setLength(0);
    }

    private void end(String endLabel) throws CertificateException {
      if (!endLabel.equals(label)) {
        throw error(line, "END " + endLabel + " has no matching BEGIN line");
      }
      blocks.add(new PemBlock(label, firstLine, base64.toString(), isEncrypted));
      label = "";
    }

    void checkOutsideBlock() throws CertificateException {
      if (!label.isEmpty()) {
        throw error(firstLine, "BEGIN " + label + " has no matching END line");
      }
    }
  }
}
