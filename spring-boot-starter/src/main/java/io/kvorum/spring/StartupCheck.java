package io.kvorum.spring;

import io.kvorum.client.ClientException;
import io.kvorum.client.KvorumClient;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/// Keeps an instance of an embedded cluster from becoming ready until it is safe for a rollout to
/// move on to the next one. While its runners run, Spring Boot reports an application as live, but
/// not as ready.
@Order(Ordered.HIGHEST_PRECEDENCE)
final class StartupCheck implements ApplicationRunner {
  private final KvorumProperties properties;
  private final Optional<InstanceMember> member;
  private final ObjectProvider<KvorumClient> client;

  StartupCheck(
      KvorumProperties properties,
      Optional<InstanceMember> member,
      ObjectProvider<KvorumClient> client) {
    this.properties = properties;
    this.member = member;
    this.client = client;
  }

  @Override
  public void run(ApplicationArguments unused) throws InterruptedException {
    if (member.isPresent()) {
      member.get().awaitVoter();
    }
    if (properties.usesEmbeddedCluster()
        && properties.embedded().rootPassword() != null
        && properties.username() == null
        && properties.token() == null) {
      client.ifUnique(StartupCheck::checkRootPassword);
    }
  }

  /// Stops the rollout of a wrong password, which would leave every instance ready and none able to
  /// lead. Other users are not checked, because they can be created only once the members run.
  private static void checkRootPassword(KvorumClient client) {
    try {
      client.get("health");
    } catch (ClientException e) {
      // An outage must not keep the application from starting.
      if (e.reason() == ClientException.Reason.UNAUTHENTICATED) {
        throw new IllegalStateException("the cluster rejects kvorum.embedded.root-password", e);
      }
    }
  }
}
