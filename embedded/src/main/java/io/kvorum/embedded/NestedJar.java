package io.kvorum.embedded;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;

/// A jar that is itself a resource. Random access requires a file, so it is copied to a temporary
/// one that is deleted as soon as it is open (on Windows, when the process exits). It stays open
/// for as long as it is reachable. Thread-safe.
final class NestedJar {
  private final JarFile file;

  private NestedJar(JarFile file) {
    this.file = file;
  }

  static NestedJar open(InputStream content) throws IOException {
    Path copy = Files.createTempFile("kvorum-server-", ".jar");
    try {
      try (OutputStream out = Files.newOutputStream(copy)) {
        content.transferTo(out);
      }
      int mode = ZipFile.OPEN_READ | ZipFile.OPEN_DELETE;
      return new NestedJar(
          new JarFile(copy.toFile(), /* verify= */ false, mode, JarFile.runtimeVersion()));
    } catch (IOException e) {
      Files.deleteIfExists(copy);
      throw e;
    }
  }

  /// Returns the content of an entry, or null if it does not exist.
  byte @Nullable [] read(String name) throws IOException {
    JarEntry entry = file.getJarEntry(name);
    if (entry == null) {
      return null;
    }
    try (InputStream in = file.getInputStream(entry)) {
      return in.readNBytes(Math.toIntExact(entry.getSize()));
    }
  }

  /// Returns a URL for an entry, or null if it does not exist. A `jar:` URL would not work, because
  /// the file no longer has a name.
  @SuppressWarnings("deprecation") // The replacement, URL.of, requires Java 20.
  @Nullable URL find(String name) {
    JarEntry entry = file.getJarEntry(name);
    if (entry == null) {
      return null;
    }
    try {
      return new URL("kvorum", null, -1, "/" + name, new EntryHandler(entry));
    } catch (MalformedURLException e) {
      throw new IllegalArgumentException(name, e);
    }
  }

  private final class EntryHandler extends URLStreamHandler {
    private final JarEntry entry;

    EntryHandler(JarEntry entry) {
      this.entry = entry;
    }

    @Override
    protected URLConnection openConnection(URL location) {
      return new URLConnection(location) {
        @Override
        public void connect() {}

        @Override
        public InputStream getInputStream() throws IOException {
          return file.getInputStream(entry);
        }
      };
    }
  }
}
