package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The published jar relocates everything but the API, so a signature that mentions any other type
/// would be unusable.
class PublicSignaturesTest {
  private static final String PACKAGE = KvorumClient.class.getPackageName();
  private static final Pattern QUALIFIED_NAME = Pattern.compile("([a-z]\\w*\\.)+[A-Z][\\w$]*");

  @Test
  void publicSignatures_mentionOnlyJdkAndApiTypes() throws Exception {
    List<Class<?>> api = apiTypes();
    List<String> apiNames = api.stream().map(Class::getName).toList();

    List<String> leaks =
        api.stream()
            .flatMap(PublicSignaturesTest::signatures)
            .filter(signature ->
                QUALIFIED_NAME
                    .matcher(signature)
                    .results()
                    .map(MatchResult::group)
                    .anyMatch(name -> !name.matches("javax?\\..*") && !apiNames.contains(name)))
            .toList();

    assertThat(api).contains(KvorumClient.class, Cache.Contents.class);
    assertThat(leaks).isEmpty();
  }

  @Test
  void apiTypes_mayGrow_areNotRecords() throws Exception {
    assertThat(apiTypes()).noneMatch(Class::isRecord);
  }

  /// Returns the public types of the API package, without its subpackages.
  private static List<Class<?>> apiTypes() throws Exception {
    Path sources = Path.of("src/main/java", PACKAGE.split("\\."));
    List<Class<?>> types = new ArrayList<>();
    try (Stream<Path> files = Files.list(sources)) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        if (name.matches("[A-Z]\\w*\\.java")) {
          addIfVisible(Class.forName(PACKAGE + "." + name.replace(".java", "")), types);
        }
      }
    }
    return types;
  }

  private static void addIfVisible(Class<?> type, List<Class<?>> types) {
    if (isVisible(type.getModifiers())) {
      types.add(type);
      Stream.of(type.getDeclaredClasses()).forEach(nested -> addIfVisible(nested, types));
    }
  }

  private static Stream<String> signatures(Class<?> type) {
    return Stream.of(
            Stream.of(type.toGenericString()),
            Stream.ofNullable(type.getGenericSuperclass()).map(Type::getTypeName),
            Stream.of(type.getGenericInterfaces()).map(Type::getTypeName),
            Stream.of(type.getDeclaredConstructors())
                .filter(constructor -> isVisible(constructor.getModifiers()))
                .map(Constructor::toGenericString),
            Stream.of(type.getDeclaredMethods())
                .filter(method -> isVisible(method.getModifiers()))
                .map(Method::toGenericString),
            Stream.of(type.getDeclaredFields())
                .filter(field -> isVisible(field.getModifiers()))
                .map(Field::toGenericString))
        .flatMap(signatures -> signatures);
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }
}
