package io.kvorum.admin.console;

import com.google.protobuf.ByteString;
import io.kvorum.common.Digests;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/// Loads the web console's files from the class path on demand.
///
/// Files from a jar are cached. Each has exactly one valid name and misses are not cached, so the
/// cache cannot outgrow the console. Files from a directory are read each time, so that a developer
/// sees edits without a restart. Thread-safe.
final class ConsoleFiles {
  private static final String ROOT = "io/kvorum/console/";
  private static final int MAX_NAME_LENGTH = 200;
  private static final int ETAG_BYTES = 16;

  /// A relative path with an extension. No segment is empty or starts with a dot, so it cannot
  /// leave the root.
  private static final Pattern NAME = Pattern.compile("([\\w-]+/)*[\\w-]+(\\.[\\w-]+)+");

  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml",
          "png", "image/png");

  /// A file and its strong entity tag, including the quotes.
  record StaticFile(String contentType, String etag, ByteString content) {}

  private final ClassLoader classLoader;
  private final Map<String, StaticFile> cache = new ConcurrentHashMap<>();

  ConsoleFiles(ClassLoader classLoader) {
    this.classLoader = classLoader;
  }

  /// Returns a file if it is in memory. Does not block.
  Optional<StaticFile> cached(String name) {
    return Optional.ofNullable(cache.get(name));
  }

  /// Reads a file, or returns empty if the console has none by that name. Blocks.
  Optional<StaticFile> load(String name) throws IOException {
    String contentType = CONTENT_TYPES.get(name.substring(name.lastIndexOf('.') + 1));
    if (contentType == null || name.length() > MAX_NAME_LENGTH || !NAME.matcher(name).matches()) {
      return Optional.empty();
    }
    URL url = classLoader.getResource(ROOT + name);
    if (url == null) {
      return Optional.empty();
    }
    boolean isUnpacked = url.getProtocol().equals("file");
    if (isUnpacked && !isRegularFile(url)) {
      return Optional.empty(); // the JDK would return a directory listing
    }
    try (InputStream in = url.openStream()) {
      ByteString content = ByteString.copyFrom(in.readAllBytes());
      StaticFile file = new StaticFile(contentType, etag(content), content);
      if (!isUnpacked) {
        cache.put(name, file);
      }
      return Optional.of(file);
    }
  }

  private static boolean isRegularFile(URL url) throws IOException {
    try {
      return Files.isRegularFile(Path.of(url.toURI()));
    } catch (URISyntaxException | IllegalArgumentException e) {
      throw new IOException("invalid class path entry: " + url, e);
    }
  }

  private static String etag(ByteString content) {
    byte[] digest = Digests.sha256().digest(content.toByteArray());
    return '"' + HexFormat.of().formatHex(digest, 0, ETAG_BYTES) + '"';
  }
}
