package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.KvorumClient;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HealthCheckTest {
  @Test
  void userWithoutPermissionOnTheKey_checked_passes() {
    assertThat(checkFailingWith(Reason.PERMISSION_DENIED).failure()).isEmpty();
  }

  @Test
  void wrongPassword_checked_fails() {
    assertThat(checkFailingWith(Reason.UNAUTHENTICATED).failure()).isPresent();
  }

  private static HealthCheck checkFailingWith(Reason reason) {
    Object client =
        Proxy.newProxyInstance(
            KvorumClient.class.getClassLoader(),
            new Class<?>[] {KvorumClient.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("get")) {
                throw new ClientException(reason, Outcome.NOT_APPLIED, "rejected", null);
              }
              return proxy; // Every other method that the check calls returns a view.
            });
    return new HealthCheck(
        (KvorumClient) client, Duration.ofSeconds(2), Optional.empty(), Optional.empty());
  }
}
