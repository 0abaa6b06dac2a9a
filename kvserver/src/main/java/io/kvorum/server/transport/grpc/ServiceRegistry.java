package io.kvorum.server.transport.grpc;

import io.grpc.HandlerRegistry;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The gRPC services that a port currently serves. Thread-safe.
final class ServiceRegistry extends HandlerRegistry {
  private volatile List<ServerServiceDefinition> services = List.of();
  private volatile Map<String, ServerMethodDefinition<?, ?>> methods = Map.of();

  void replace(List<ServerServiceDefinition> next) {
    services = next;
    methods =
        next.stream()
            .flatMap(service -> service.getMethods().stream())
            .collect(
                Collectors.toMap(
                    method -> method.getMethodDescriptor().getFullMethodName(),
                    AnnouncingCall::wrap));
  }

  @Override
  public List<ServerServiceDefinition> getServices() {
    return services;
  }

  @Override
  public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
      String methodName, @Nullable String authority) {
    return methods.get(methodName);
  }
}
