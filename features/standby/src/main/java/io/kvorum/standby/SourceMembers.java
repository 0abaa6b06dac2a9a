package io.kvorum.standby;

import io.kvorum.client.core.RpcClient;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// One client for each endpoint in `--standby-of`, for the calls that must reach a particular
/// member. The clients are created on first use, because a source with only one member does not
/// need them.
///
/// The URLs that the source's members advertise are not used. They are often unreachable from the
/// standby's network, and the standby's credentials must go only to addresses that the operator has
/// given.
final class SourceMembers implements AutoCloseable {
  private final List<String> endpoints;
  private final Function<String, RpcClient> connector;
  private final List<RpcClient> clients = new ArrayList<>();

  SourceMembers(List<String> endpoints, Function<String, RpcClient> connector) {
    this.endpoints = endpoints;
    this.connector = connector;
  }

  List<RpcClient> clients() {
    while (clients.size() < endpoints.size()) {
      clients.add(connector.apply(endpoints.get(clients.size())));
    }
    return List.copyOf(clients);
  }

  @Override
  public void close() {
    clients.forEach(RpcClient::close);
  }
}
