package io.kvorum.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;

/// The projects in `consumers` test the packaged server against real applications.
class ServerClassLoaderTest {
  private static final String LIBRARY_CLASS = "org/junit/jupiter/api/Test.class";
  private static final String SERVICE_FILE =
      "META-INF/services/org.junit.platform.engine.TestEngine";

  private final ServerClassLoader loader;

  ServerClassLoaderTest() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JarOutputStream jar = new JarOutputStream(bytes);
        InputStream libraryClass = Test.class.getResourceAsStream("/" + LIBRARY_CLASS)) {
      jar.putNextEntry(new JarEntry(LIBRARY_CLASS));
      requireNonNull(libraryClass).transferTo(jar);
      jar.putNextEntry(new JarEntry(SERVICE_FILE));
      jar.write("nested".getBytes(UTF_8));
    }
    loader = new ServerClassLoader(NestedJar.open(new ByteArrayInputStream(bytes.toByteArray())));
  }

  @Test
  void classOnBothSides_load_usesTheNestedCopy() throws ClassNotFoundException {
    assertThat(loader.loadClass(Test.class.getName()).getClassLoader()).isSameAs(loader);
  }

  @Test
  void apiAndJdkClasses_load_areShared() throws ClassNotFoundException {
    assertThat(loader.loadClass(TestCluster.Builder.class.getName()))
        .isSameAs(TestCluster.Builder.class);
    assertThat(loader.loadClass("java.sql.Date")).isSameAs(java.sql.Date.class);
  }

  @Test
  void applicationClass_load_isNotFound() {
    assertThatThrownBy(() -> loader.loadClass(Assertions.class.getName()))
        .isInstanceOf(ClassNotFoundException.class);
  }

  @Test
  void resourceOnBothSides_find_returnsOnlyTheNestedCopy() throws IOException {
    List<URL> urls = Collections.list(loader.getResources(SERVICE_FILE));

    assertThat(urls).hasSize(1);
    try (InputStream content = urls.getFirst().openStream()) {
      assertThat(content).hasContent("nested");
    }
  }
}
