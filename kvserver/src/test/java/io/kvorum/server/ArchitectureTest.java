package io.kvorum.server;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.server.grpc.MaintenanceService;
import io.kvorum.server.grpc.call.AccessControl;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Checks the rules of spec/code.md §1, 2.3, 2.5 and 2.7 that class files can show.
class ArchitectureTest {
  private static final String[] REPLICATED = {
    "io.kvorum.server.apply..", "io.kvorum.server.auth..", "io.kvorum.server.command.."
  };

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.kvorum.server");

  @Test
  void packages_compiled_formNoCycle() {
    slices().matching("io.kvorum.server.(*)..").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void netty_used_onlyByTheTransportAndItsEncryption() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.kvorum.server.transport..", "io.kvorum.server.tls..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.netty..")
        .check(CLASSES);
  }

  @Test
  void rocksDb_used_byTheStoreAlone() {
    noClasses().should().dependOnClassesThat().resideInAPackage("org.rocksdb..").check(CLASSES);
  }

  /// Members that trace no calls do not load these classes, so they need not load the library.
  @Test
  void openTelemetry_used_onlyByTheTraces() {
    noClasses()
        .that()
        .haveNameNotMatching(
            "io\\.kvorum\\.server\\.grpc\\.call\\.(CallTraces|RequestSpans)(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.opentelemetry..")
        .check(CLASSES);
  }

  /// All members must compute the same state, so this code must not depend on the time or on
  /// chance.
  @Test
  void replicatedParts_compiled_readNoClockAndNoRandomness() {
    noClasses()
        .that()
        .resideInAnyPackage(REPLICATED)
        .should()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(java.time.Instant.class, "now")
        .orShould()
        .dependOnClassesThat()
        .areAssignableTo(Random.class)
        .check(CLASSES);
  }

  @Test
  void replicatedParts_compiled_holdNothingInUnspecifiedOrder() {
    noClasses()
        .that()
        .resideInAnyPackage(REPLICATED)
        .should()
        .dependOnClassesThat()
        .areAssignableTo(HashSet.class)
        .orShould()
        .dependOnClassesThat()
        .belongToAnyOf(HashMap.class)
        .check(CLASSES);
  }

  /// A command must have the same effect whoever sent it, and however it was sent.
  @Test
  void replicatedParts_compiled_knowNoTransport() {
    noClasses()
        .that()
        .resideInAnyPackage(REPLICATED)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.grpc..", "io.kvorum.server.grpc..", "io.kvorum.server.transport..")
        .check(CLASSES);
  }

  /// Whoever reads keys for a client has to say which, and is judged. [MaintenanceService] only
  /// hashes the store, and its methods need the role `root`.
  @Test
  void keys_readByServices_onlyThroughAccessControl() {
    noClasses()
        .that()
        .resideInAPackage("io.kvorum.server.grpc..")
        .and()
        .doNotHaveFullyQualifiedName(AccessControl.class.getName())
        .and()
        .doNotHaveFullyQualifiedName(MaintenanceService.class.getName())
        .should()
        .callMethod(MvccStore.class, "read")
        .check(CLASSES);
  }

  @Test
  void library_compiled_neverExitsTheProcess() {
    noClasses()
        .should()
        .callMethod(System.class, "exit", int.class)
        .orShould()
        .callMethod(Runtime.class, "halt", int.class)
        .check(CLASSES);
  }
}
