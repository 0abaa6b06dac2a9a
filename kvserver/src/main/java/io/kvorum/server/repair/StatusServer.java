package io.kvorum.server.repair;

import io.kvorum.server.ServerHooks;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.ClientPort;
import io.kvorum.server.net.HttpExchange;
import io.kvorum.server.net.ListenerSpec;
import io.kvorum.server.net.NettyEventLoops;
import io.kvorum.server.net.PortLimits;
import io.kvorum.server.net.SimpleHttpResponse;
import io.kvorum.server.tls.Tls;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports a repair on the client and metrics URLs. The member is live, so that nothing restarts
/// it, but not ready. gRPC connections are refused, so clients use the other members.
final class StatusServer implements HttpExchange.Handler, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StatusServer.class);

  static final Status CONNECTING = new Status("connecting to the peers", false);

  private final NettyEventLoops loops = NettyEventLoops.start(1);
  private @Nullable Tls tls;
  private @Nullable ClientPort port;
  private volatile Status status = CONNECTING;

  /// @param isAtLimit whether the member has stopped repairing itself
  record Status(String detail, boolean isAtLimit) {}

  void listen(MemberConfig config, ServerHooks hooks) throws IOException {
    if (config.listeners().hasClientTls()) {
      tls = Tls.startPreferringHttp1(config.tls().clients());
    }
    port =
        ClientPort.open(
            PortLimits.of(config),
            loops,
            Optional.ofNullable(tls),
            ListenerSpec.httpOnly(config.listeners(), this),
            hooks::onClientChannel);
  }

  /// Publishes the status, and logs it if it has changed.
  void update(Status next) {
    if (!next.equals(status)) {
      status = next;
      if (next.isAtLimit()) {
        log.atError().addKeyValue("status", next.detail()).log("stopped repairing the store");
      } else {
        log.atWarn().addKeyValue("status", next.detail()).log("waiting for a snapshot");
      }
    }
  }

  @Override
  public boolean acceptsHttp2() {
    return false;
  }

  @Override
  public void handle(HttpExchange exchange) {
    Status current = status;
    exchange.send(
        switch (exchange.request().path()) {
          case "/livez" -> SimpleHttpResponse.text(200, "ok\n");
          case "/metrics" ->
              SimpleHttpResponse.text(200, ServerMetrics.scrapeDuringRepair(current.isAtLimit()));
          default ->
              SimpleHttpResponse.text(
                  503, "[-]repair failed: the store is damaged; " + current.detail() + "\n");
        });
  }

  @Override
  public void close() {
    Tls certificates = tls;
    try (loops;
        certificates) {
      if (port != null) {
        port.close();
      }
    }
  }
}
