package io.kvorum.archive.provider;

import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import io.kvorum.archive.Decryption;
import io.kvorum.archive.Encryption;
import io.kvorum.client.core.Utf8;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Encrypts and decrypts in the age format, with X25519 keys. Error messages never quote a key.
public final class AgeKeys {
  private AgeKeys() {}

  /// @throws IllegalArgumentException if a key is invalid
  static Encryption encryptTo(List<String> publicKeys) {
    List<RecipientStanzaWriter> recipients = new ArrayList<>();
    for (String key : publicKeys) {
      try {
        recipients.add(X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(key.strip()));
      } catch (GeneralSecurityException | IllegalArgumentException unused) {
        throw new IllegalArgumentException(
            "recipient %d is not a public age key, which starts with age1"
                .formatted(recipients.size() + 1));
      }
    }
    return Encryption.to(
        publicKeys,
        out -> {
          try {
            synchronized (recipients) { // a recipient's key generator is not thread-safe
              return Channels.newOutputStream(
                  new StandardEncryptingChannelFactory()
                      .newEncryptingChannel(Channels.newChannel(out), recipients));
            }
          } catch (GeneralSecurityException e) {
            throw new IOException("cannot encrypt", e);
          }
        });
  }

  /// Reads files in the format of `age-keygen`.
  public static Decryption decryptWith(List<Path> identityFiles) throws IOException {
    List<RecipientStanzaReader> identities = new ArrayList<>();
    for (Path file : identityFiles) {
      identities.addAll(read(file));
    }
    return in -> {
      try {
        return Channels.newInputStream(
            new StandardDecryptingChannelFactory()
                .newDecryptingChannel(Channels.newChannel(in), identities));
      } catch (GeneralSecurityException | IllegalArgumentException unused) {
        throw new IOException(
            "it is not encrypted to any key in "
                + identityFiles.stream().map(Path::toString).collect(Collectors.joining(" or ")));
      }
    };
  }

  private static List<RecipientStanzaReader> read(Path identityFile) throws IOException {
    List<RecipientStanzaReader> identities = new ArrayList<>();
    List<String> lines;
    try {
      lines = Utf8.lines(Files.readAllBytes(identityFile));
    } catch (Utf8.MalformedTextException e) {
      throw new IOException(identityFile + ": " + e.getMessage(), e);
    }
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (!line.isEmpty() && !line.startsWith("#")) {
        try {
          identities.add(X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(line));
        } catch (GeneralSecurityException | IllegalArgumentException unused) {
          throw new IOException(identityFile + ": line " + (i + 1) + " is not a private age key");
        }
      }
    }
    if (identities.isEmpty()) {
      throw new IOException(identityFile + " has no private age key");
    }
    return identities;
  }
}
