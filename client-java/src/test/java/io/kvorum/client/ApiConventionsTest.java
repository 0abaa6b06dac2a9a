package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The rules that make a call do what its name says.
class ApiConventionsTest {
  @Test
  void callsThatCanCoverManyKeys_sayWhichTheyCover() {
    assertThat(methods(KvorumClient.class).map(Method::getName))
        .filteredOn(name -> name.matches("(cache|watch|scan|count).*"))
        .isNotEmpty()
        .allMatch(name -> name.matches(".*(Key|Prefix|Range)"));
  }

  @Test
  void views_cannotBeClosed() {
    assertThat(methods(KvorumClient.class))
        .filteredOn(method -> KeyValueReader.class.isAssignableFrom(method.getReturnType()))
        .isNotEmpty()
        .noneMatch(method -> AutoCloseable.class.isAssignableFrom(method.getReturnType()));
  }

  @Test
  void callsThatAcquireNothing_areGetters() {
    assertThat(methods(KvorumClient.class))
        .filteredOn(method -> method.getReturnType().getSimpleName().startsWith("Distributed"))
        .isNotEmpty()
        .allMatch(method -> method.getName().startsWith("get"));
  }

  @Test
  void asyncView_hasEveryWriteThatTakesNoFunction() {
    String writes = "put.*|delete.*|update.+";

    assertThat(signatures(AsyncKeyValueStore.class, writes))
        .hasSameElementsAs(signatures(KeyValueStore.class, writes));
  }

  @Test
  void transaction_hasEveryWriteOfOneKey() {
    String writes = "put|delete|update";

    assertThat(signatures(Transaction.class, writes))
        .hasSameElementsAs(signatures(KeyValueStore.class, writes));
  }

  private static List<String> signatures(Class<?> type, String names) {
    return methods(type)
        .filter(method -> method.getName().matches(names))
        .map(method -> method.getName() + List.of(method.getParameterTypes()))
        .toList();
  }

  private static Stream<Method> methods(Class<?> type) {
    return Stream.of(type.getMethods()).filter(method -> !Modifier.isStatic(method.getModifiers()));
  }
}
