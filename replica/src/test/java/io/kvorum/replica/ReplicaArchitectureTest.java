package io.kvorum.replica;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Enforces the module's dependency rules and the determinism of the state machine.
class ReplicaArchitectureTest {
  /// The classes that run when a command is applied.
  private static final String STATE_MACHINE =
      "io.kvorum.replica.((apply|auth|command|kv|standby|state)[.].*|lease[.](?!ForwardingLessor).*|.*Commands([$].*)?)";

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.kvorum.replica");

  @Test
  void packages_formNoCycle() {
    slices().matching("io.kvorum.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void replica_usesNoTransportAndNoStorageEngine() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.grpc..", "io.netty..", "org.rocksdb..")
        .check(CLASSES);
  }

  @Test
  void stateMachine_usesNoClockAndNoRandomness() {
    noClasses()
        .that()
        .haveNameMatching(STATE_MACHINE)
        .should()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(Instant.class, "now")
        .orShould()
        .dependOnClassesThat()
        .areAssignableTo(Random.class)
        .check(CLASSES);
  }

  @Test
  void stateMachine_usesNoUnorderedCollection() {
    noClasses()
        .that()
        .haveNameMatching(STATE_MACHINE)
        .should()
        .dependOnClassesThat()
        .areAssignableTo(HashSet.class)
        .orShould()
        .dependOnClassesThat()
        .belongToAnyOf(HashMap.class)
        .check(CLASSES);
  }
}
