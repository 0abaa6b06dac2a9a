package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import io.kvorum.embedded.Kvorum;
import java.net.URI;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;

/// Implements [ContractTest].
final class ContractExtension implements TestTemplateInvocationContextProvider {
  private static final ExtensionContext.Namespace STORE =
      ExtensionContext.Namespace.create(ContractExtension.class);

  @Override
  public boolean supportsTestTemplate(ExtensionContext context) {
    return true;
  }

  @Override
  public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(
      ExtensionContext context) {
    return Stream.of(
        new Invocation("Kvorum", ContractExtension::kvorum),
        new Invocation("etcd", ContractExtension::etcd));
  }

  private static URI kvorum(ExtensionContext.Store servers) {
    return servers
        .computeIfAbsent("Kvorum", key -> Kvorum.start(), Kvorum.class)
        .endpoints()
        .get(0);
  }

  private static URI etcd(ExtensionContext.Store servers) {
    return servers
        .computeIfAbsent("etcd", key -> EtcdProcess.start(), EtcdProcess.class)
        .endpoint();
  }

  private record Invocation(String name, Function<ExtensionContext.Store, URI> server)
      implements TestTemplateInvocationContext, ParameterResolver, BeforeEachCallback {
    @Override
    public String getDisplayName(int invocationIndex) {
      return name;
    }

    @Override
    public List<Extension> getAdditionalExtensions() {
      return List.of(this);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
      URI endpoint = server.apply(context.getRoot().getStore(STORE));
      context.getStore(STORE).put(TestNamespace.class, new TestNamespace(endpoint));
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
      Class<?> type = parameter.getParameter().getType();
      return type == KvorumClient.class || type == TestNamespace.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
      TestNamespace namespace =
          requireNonNull(context.getStore(STORE).get(TestNamespace.class, TestNamespace.class));
      return parameter.getParameter().getType() == KvorumClient.class
          ? namespace.client()
          : namespace;
    }
  }
}
