package io.kvorum.e2e;

import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Keeps sockets and child processes out of the unit tests of every module that has been built.
@Tag("slow")
class TestTiersTest {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));

  private static final String SOCKETS_AND_PROCESSES =
      String.join(
          "|",
          "java.lang.ProcessBuilder",
          "java.net.(Socket|ServerSocket|DatagramSocket|http.HttpClient)",
          "java.nio.channels.(Server)?SocketChannel",
          "io.grpc.netty.Netty(Server|Channel)Builder",
          "io.netty.bootstrap.(Server)?Bootstrap",
          "io.kvorum..*[.](ClientPort|PeerPort|PeerServer|ServerProcess|Processes)");

  @Test
  void unitTests_includingTheirFixtures_useNoSocketsOrProcesses() throws IOException {
    noClasses()
        .that()
        .haveSimpleNameEndingWith("Test")
        .and()
        .areNotAnnotations()
        .should()
        .transitivelyDependOnClassesThat(nameMatching(SOCKETS_AND_PROCESSES))
        .because("such tests are integration tests, named *IT")
        .check(testClasses());
  }

  private static JavaClasses testClasses() throws IOException {
    // Follow dependencies through test code only.
    ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
    try (Stream<Path> directories =
        Files.find(ROOT, 4, (path, _) -> path.endsWith("target/test-classes"))) {
      return new ClassFileImporter().importPaths(directories.toList());
    }
  }
}
