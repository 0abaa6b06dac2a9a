package io.kvorum.cli.features;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.kvorum.mvcc.MvccStore;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks the boundaries of the features (decision 30). Maven keeps the server from depending on
/// them.
class FeatureArchitectureTest {
  private static final ClassFileImporter IMPORTER =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("-tests.jar"));
  private static final List<String> PACKAGES =
      Features.ALL.stream().map(it -> it.getClass().getPackageName()).toList();
  private static final JavaClasses CLASSES = IMPORTER.importPackages(PACKAGES);

  @Test
  void features_compiled_doNotDependOnEachOther() {
    for (String feature : PACKAGES) {
      noClasses()
          .that()
          .resideOutsideOfPackage(feature + "..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage(feature + "..")
          .check(CLASSES);
    }
  }

  @Test
  void packages_compiled_formNoCycle() {
    slices().matching("io.kvorum.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void features_compiled_useNeitherTheAssemblyNorTheLibrariesBelowIt() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.kvorum.server", "io.netty..", "org.rocksdb..", "io.opentelemetry..")
        .check(CLASSES);
  }

  /// This is checked here, because the features and the program are among the users.
  @Test
  @Tag("full")
  void internalServerTypes_compiled_arePublicOnlyIfAnotherPackageUsesThem() {
    List<String> packages = new ArrayList<>(PACKAGES);
    packages.addAll(List.of("io.kvorum.server", "io.kvorum.cli"));

    assertThat(IMPORTER.importPackages(packages).stream().filter(JavaClass::isTopLevelClass))
        .filteredOn(type -> type.getPackageName().startsWith("io.kvorum.server."))
        .filteredOn(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
        .filteredOn(type -> !type.getMethods().isEmpty()) // the compiler inlines constants
        .isNotEmpty()
        .filteredOn(type -> !isUsedElsewhere(type))
        .isEmpty();
  }

  private static boolean isUsedElsewhere(JavaClass type) {
    var isPartOfType = belongToAnyOf(type.reflect());
    return type.getPackage().getClasses().stream()
        .filter(isPartOfType)
        .flatMap(part -> part.getDirectDependenciesToSelf().stream())
        .anyMatch(use -> !use.getOriginClass().getPackageName().equals(type.getPackageName()));
  }

  /// The embedded server has none of these libraries.
  @Test
  void largeLibraries_compiled_areUsedOnlyByTheFullArchiveProvider() {
    String provider = "io.kvorum.archive.provider";
    noClasses()
        .that()
        .resideOutsideOfPackage(provider)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            provider, "software.amazon..", "com.exceptionfactory..", "com.github.luben..")
        .check(CLASSES);
  }

  /// An exception in work that has no supervisor would stop the member. The excluded classes run
  /// only before a member starts or in a command, or wait for the result of each task.
  @Test
  void backgroundWork_ofFeatures_runsOnlyInATaskScope() {
    String unsupervised =
        String.join(
            "|",
            "java.lang.Thread.(<init>|ofPlatform|ofVirtual|startVirtualThread).*",
            "java.util.concurrent.Executors.new.*",
            "java.util.concurrent.CompletableFuture.\\w+Async\\((?!.*Executor).*",
            ".*[.]Threads.(start|threadPerTask|factory|poolFactory).*",
            ".*[.]ClusterMonitor.addListener.*",
            ".*Pools.(backups|background).*");
    noClasses()
        .that()
        .resideOutsideOfPackage("io.kvorum.adoption")
        .and()
        .haveNameNotMatching(".*[.](ArchiveReader|ConsoleProxy|Purger|S3Store)")
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "it starts unsupervised work",
                (JavaAccess<?> access) -> access.getTarget().getFullName().matches(unsupervised)))
        .check(CLASSES);
  }

  @Test
  void features_compiled_doNotModifyProcessWideState() {
    noClasses()
        .should()
        .callMethod(System.class, "setProperty", String.class, String.class)
        .orShould()
        .callMethod(Runtime.class, "addShutdownHook", Thread.class)
        .check(CLASSES);
  }

  /// Code that reads keys for a client must declare them and be authorized. The excluded packages
  /// return nothing that they read, `doctor` shows the keys that its monitors find only to `root`,
  /// and the `Backup` classes read a file that the operator has supplied.
  @Test
  void keys_readByServices_onlyThroughAccessControl() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.kvorum.adoption", "io.kvorum.archive", "io.kvorum.standby")
        .and()
        .haveNameNotMatching(
            ".*[.](HistorySourceMonitor|PermitMonitor|BackupComparison|BackupInspector)")
        .should()
        .callMethod(MvccStore.class, "read")
        .check(CLASSES);
  }
}
