package io.kvorum.embedding;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaModifier.PUBLIC;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.kvorum.server.ServerAdmin;
import io.kvorum.server.ServerHooks;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.member.WarmUpLoad;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/// Checks the guarantees made to applications that embed the server (decision 2).
class PublicApiTest {
  private static final String API = "io.kvorum.server";
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(API);

  /// Only `kvorum-embedded` uses these types, and it hides them from applications (decision 23).
  private static final Predicate<JavaClass> EXTENSION_API =
      belongToAnyOf(ServerAdmin.class, ServerHooks.class);

  @Test
  void publicSignatures_compiled_useOnlyTheApiAndTheJdk() {
    assertThat(
            CLASSES.stream()
                .filter(PublicApiTest::isApi)
                .filter(type -> !EXTENSION_API.test(type))
                .flatMap(type -> type.getMembers().stream())
                .filter(member -> member.getModifiers().contains(PUBLIC))
                .flatMap(member -> member.getAllInvolvedRawTypes().stream()))
        .isNotEmpty()
        .allMatch(type ->
            type.isPrimitive()
                || type.getName().startsWith("java.")
                || isApi(type)
                || belongToAnyOf(
                        SettingValues.class,
                        Feature.class,
                        WarmUpLoad.class,
                        StartupException.class)
                    .test(type));
  }

  @Test
  void library_compiled_doesNotModifyProcessWideState() {
    noClasses()
        .should()
        .callMethod(System.class, "setProperty", String.class, String.class)
        .orShould()
        .callMethod(Runtime.class, "addShutdownHook", Thread.class)
        .check(CLASSES);
  }

  private static boolean isApi(JavaClass type) {
    return type.getPackageName().equals(API) && type.getModifiers().contains(PUBLIC);
  }
}
