package io.kvorum.mvcc;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Enforces style rules 2.1, 2.5 and 2.7, where they can be checked from bytecode.
class ArchitectureTest {
  private static final String ROCKS = "io.kvorum.mvcc.rocks..";

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.kvorum.mvcc");

  @Test
  void rocksDb_isConfinedToItsPackage() {
    noClasses()
        .that()
        .resideOutsideOfPackage(ROCKS)
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.rocksdb..")
        .check(CLASSES);
  }

  @Test
  void allClasses_useNoClockOrRandomness() {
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
        .dependOnClassesThat()
        .areAssignableTo(Random.class)
        .check(CLASSES);
  }

  @Test
  void store_usesNoUnorderedCollections() {
    noClasses()
        .that()
        .resideInAnyPackage("io.kvorum.mvcc", ROCKS)
        .should()
        .dependOnClassesThat()
        .areAssignableTo(HashSet.class)
        .orShould()
        .dependOnClassesThat()
        .belongToAnyOf(HashMap.class)
        .check(CLASSES);
  }

  @Test
  void store_doesNotDependOnUpperLayers() {
    noClasses()
        .that()
        .resideInAnyPackage("io.kvorum.mvcc", ROCKS)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.kvorum.mvcc.watch..",
            "io.kvorum.raft..",
            "io.kvorum.lease..",
            "io.kvorum.server..",
            "io.grpc..",
            "io.netty..")
        .check(CLASSES);
  }

  @Test
  void watchMatching_usesNoThreads() {
    String concurrentClasses =
        ".*\\.(Watch(Hub|Loop|Ring|Stats)|AsyncHistoryReader|CatchUpScheduler|ChunkedEventReader"
            + "|LargeRevisionHandler)(\\$.*)?";
    noClasses()
        .that()
        .resideInAPackage("io.kvorum.mvcc.watch")
        .and()
        .haveNameNotMatching(concurrentClasses)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("java.util.concurrent..")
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
        .resideInAnyPackage(
            "..impl..", "..util..", "..common..", "..helper..", "..manager..", "..misc..")
        .check(CLASSES);
  }

  @Test
  void packages_respectLayering() {
    slices().matching("io.kvorum.(**)").should().beFreeOfCycles().check(CLASSES);
  }
}
