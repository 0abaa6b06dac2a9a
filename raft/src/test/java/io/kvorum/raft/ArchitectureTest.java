package io.kvorum.raft;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/// Enforces spec/code.md §1, §2 and §4, where they can be checked from bytecode.
class ArchitectureTest {
  private static final String[] PURE = {
    "io.kvorum.raft",
    "io.kvorum.raft.quorum",
    "io.kvorum.raft.membership",
    "io.kvorum.raft.recovery"
  };

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.kvorum.raft");

  @Test
  void core_usesNoThreadsIoLoggingOrRandomness() {
    noClasses()
        .that()
        .resideInAnyPackage(PURE)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "java.util.concurrent..",
            "java.io..",
            "java.nio.file..",
            "java.nio.channels..",
            "java.net..",
            "java.time..",
            "org.slf4j..")
        .orShould()
        .dependOnClassesThat(
            DescribedPredicate.describe(
                "are threads or sources of randomness",
                (JavaClass type) ->
                    type.isEquivalentTo(Thread.class)
                        || type.isAssignableTo(java.util.Random.class)
                        || type.isEquivalentTo(java.util.SplittableRandom.class)))
        .check(CLASSES);
  }

  @Test
  void allClasses_useNoSystemClock() {
    noClasses()
        .should()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(java.time.Instant.class, "now")
        .orShould()
        .callMethod(Thread.class, "sleep", long.class)
        .orShould()
        .callConstructor(java.util.Random.class)
        .check(CLASSES);
  }

  @Test
  void typeNames_avoidVagueWords() {
    noClasses()
        .should()
        .haveNameMatching(".*\\.(Abstract|Default|Base)\\w*")
        .orShould()
        .haveNameMatching(".*(Impl|Util|Utils|Helper|Manager|Common|Misc)")
        .orShould()
        .resideInAnyPackage("..impl..", "..util..", "..common..", "..helper..", "..misc..")
        .check(CLASSES);
  }

  @Test
  void packages_respectLayering() {
    slices().matching("io.kvorum.(**)").should().beFreeOfCycles().check(CLASSES);
    noClasses()
        .that()
        .resideInAnyPackage(PURE)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.kvorum.raft.log..", "io.kvorum.raft.node..", "io.kvorum.raft.peer..")
        .check(CLASSES);
  }

  @Test
  void nettyAndPeerMessages_areConfinedToPeerTransport() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.kvorum.raft.peer", "io.kvorum.raft.proto")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.netty..", "io.kvorum.raft.proto")
        .check(CLASSES);
    noClasses()
        .that()
        .resideInAPackage("io.kvorum.raft.peer")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.kvorum.raft.node..")
        .check(CLASSES);
  }
}
