package io.kvorum.server;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.service.maintenance.MaintenanceService;
import org.junit.jupiter.api.Test;

/// Checks the rules in spec/code.md §1, 2.3, 2.5 and 2.7 that can be verified from class files.
class ArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.kvorum.server");

  /// These types are public for `kvorum-embedded`, not for other packages (decision 23).
  private static final DescribedPredicate<JavaClass> EXTENSION_API =
      belongToAnyOf(ServerAdmin.class, ServerHooks.class);

  @Test
  void packages_compiled_formNoCycle() {
    slices().matching("io.kvorum.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  /// Each top-level package counts as one, together with its subpackages.
  @Test
  void topLevelPackages_compiled_importEachOtherOneWay() {
    slices().matching("io.kvorum.server.(*)..").should().beFreeOfCycles().check(CLASSES);
  }

  /// That package lists each such use, with its reason and its test.
  @Test
  void internalsOfGrpcAndItsHttp2Codec_areUsedOnlyByOnePackage() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.kvorum.server.transport.grpc")
        .should()
        .dependOnClassesThat(
            resideInAnyPackage("io.grpc.internal..", "io.grpc.netty..")
                .or(nameMatching("io[.]grpc[.](Internal|Decompressor).*"))
                .or(nameMatching("io[.]netty[.].*[.]Http2(Connection|Stream|FrameListener).*")))
        .check(CLASSES);
  }

  @Test
  void library_compiled_usesNoCliLogbackOrFlagParser() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.kvorum.cli..", "ch.qos.logback..", "picocli..")
        .check(CLASSES);
  }

  @Test
  void nettyBeyondItsBuffers_isUsedOnlyByTransport() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "io.kvorum.server.transport.grpc..",
            "io.kvorum.server.transport.net..",
            "io.kvorum.server.transport.tls..")
        .and(not(EXTENSION_API))
        .should()
        .dependOnClassesThat(
            resideInAPackage("io.netty..")
                .and(not(nameMatching("io[.]netty[.](buffer[.].*|util[.]ReferenceCounted)"))))
        .check(CLASSES);
  }

  @Test
  void rocksDb_isUsedOnlyByStore() {
    noClasses().should().dependOnClassesThat().resideInAPackage("org.rocksdb..").check(CLASSES);
  }

  @Test
  void openTelemetry_isUsedOnlyByTracing() {
    noClasses()
        .that()
        .haveNameNotMatching(
            "io\\.kvorum\\.server\\.pipeline\\.(TracingInterceptor|RequestSpans)(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.opentelemetry..")
        .check(CLASSES);
  }

  /// Code that reads keys for a client must declare them and be authorized. [MaintenanceService]
  /// only hashes the store, and its methods require the `root` role. `MemberProbes` returns nothing
  /// that it reads.
  @Test
  void keys_readByServices_onlyThroughAccessControl() {
    noClasses()
        .that()
        .doNotHaveFullyQualifiedName(AccessControl.class.getName())
        .and()
        .haveNameNotMatching(".*[.]MemberProbes")
        .and()
        .doNotHaveFullyQualifiedName(MaintenanceService.class.getName())
        .should()
        .callMethod(MvccStore.class, "read")
        .check(CLASSES);
  }
}
