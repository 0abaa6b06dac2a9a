package io.kvorum.admin.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.admin.console.ConsoleFiles.StaticFile;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsoleFilesTest {
  @TempDir private Path classPath;
  private Path root;

  @BeforeEach
  void createFiles() throws IOException {
    root = classPath.resolve("io/kvorum/console");
    Files.createDirectories(root.resolve("directory.js"));
    Files.createDirectories(root.resolve("lib"));
    Files.writeString(root.resolve("lib/api.js"), "first");
    Files.writeString(root.resolve("notes.txt"), "unknown type");
    Files.writeString(root.resolveSibling("secret.js"), "outside");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "../secret.js",
        "lib/../../secret.js",
        "..\\secret.js",
        "%2e%2e/secret.js",
        "/lib/api.js",
        "lib//api.js",
        "./lib/api.js",
        "lib/api.js#.js",
        "lib/api.js\0.js",
        "lib",
        "lib/",
        "directory.js",
        "notes.txt",
        "missing.js"
      })
  void nameThatIsNotAConsoleFile_loaded_isNotFound(String name) throws IOException {
    try (URLClassLoader loader = loader(classPath)) {
      assertThat(new ConsoleFiles(loader).load(name)).isEmpty();
    }
  }

  @Test
  void fileInDirectory_edited_hasNewContentAndEtag() throws IOException {
    try (URLClassLoader loader = loader(classPath)) {
      ConsoleFiles files = new ConsoleFiles(loader);
      StaticFile before = files.load("lib/api.js").orElseThrow();

      Files.writeString(root.resolve("lib/api.js"), "other");

      assertThat(files.cached("lib/api.js")).isEmpty();
      StaticFile after = files.load("lib/api.js").orElseThrow();
      assertThat(after.content().toStringUtf8()).isEqualTo("other");
      assertThat(after.etag()).isNotEqualTo(before.etag());
    }
  }

  @Test
  void fileInJar_loaded_isCached() throws IOException {
    Path jar = classPath.resolve("console.jar");
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new ZipEntry("io/kvorum/console/app.css"));
      out.write("body {}".getBytes(UTF_8));
    }
    try (URLClassLoader loader = loader(jar)) {
      ConsoleFiles files = new ConsoleFiles(loader);
      assertThat(files.cached("app.css")).isEmpty();

      StaticFile file = files.load("app.css").orElseThrow();

      assertThat(file.content().toStringUtf8()).isEqualTo("body {}");
      assertThat(files.cached("app.css")).containsSame(file);
    }
  }

  private static URLClassLoader loader(Path entry) throws IOException {
    return new URLClassLoader(new URL[] {entry.toUri().toURL()}, null);
  }
}
