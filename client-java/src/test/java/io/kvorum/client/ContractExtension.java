package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.function.LongFunction;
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
        new Invocation("Kvorum", TestServer::startKvorum),
        new Invocation("etcd", EtcdProcess::start));
  }

  private record Invocation(String name, LongFunction<TestServer> starter)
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
      TestServer shared =
          context
              .getRoot()
              .getStore(STORE)
              .computeIfAbsent(name, key -> starter.apply(0), TestServer.class);
      context
          .getStore(STORE)
          .put(TestNamespace.class, new TestNamespace(shared.endpoint(), starter));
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
