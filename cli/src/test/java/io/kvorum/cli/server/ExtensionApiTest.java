package io.kvorum.cli.server;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.ServerAdmin;
import io.kvorum.server.ServerHooks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks that no fault is reachable in a standalone server (decision 23).
@Tag("slow")
class ExtensionApiTest {
  @Test
  void program_compiled_usesNeitherExtensionApiNorEmbeddedServer() {
    noClasses()
        .should()
        .dependOnClassesThat(belongToAnyOf(ServerAdmin.class, ServerHooks.class))
        .orShould()
        .callMethod(KvorumServer.class, "admin")
        .orShould()
        .callMethod(KvorumServer.Builder.class, "hooks", ServerHooks.class)
        .orShould()
        .dependOnClassesThat()
        .resideInAPackage("io.kvorum.embedded..")
        .check(
            new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                .importPackages("io.kvorum.cli"));
  }
}
