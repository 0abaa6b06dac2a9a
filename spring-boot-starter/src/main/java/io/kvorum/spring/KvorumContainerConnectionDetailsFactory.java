package io.kvorum.spring;

import io.kvorum.client.ClientBuilder;
import io.kvorum.client.KvorumClient;
import io.kvorum.testcontainers.KvorumContainer;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;

/// Connects the client to a [KvorumContainer] that is annotated with `@ServiceConnection`. Spring
/// Boot finds this class in `spring.factories`, and skips it if Testcontainers is missing.
final class KvorumContainerConnectionDetailsFactory
    extends ContainerConnectionDetailsFactory<KvorumContainer, KvorumConnectionDetails> {

  @Override
  protected KvorumConnectionDetails getContainerConnectionDetails(
      ContainerConnectionSource<KvorumContainer> source) {
    return new Details(source);
  }

  private static final class Details extends ContainerConnectionDetails<KvorumContainer>
      implements KvorumConnectionDetails {
    Details(ContainerConnectionSource<KvorumContainer> source) {
      super(source);
    }

    @Override
    public ClientBuilder clientBuilder() {
      return KvorumClient.builder(getContainer().endpoint());
    }
  }
}
