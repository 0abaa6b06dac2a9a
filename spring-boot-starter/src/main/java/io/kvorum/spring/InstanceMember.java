package io.kvorum.spring;

import static java.util.stream.Collectors.toMap;

import io.kvorum.embedded.DurableMember;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.event.EventListener;

/// The member that this instance runs. The bean exists only if the instance is listed in
/// `kvorum.embedded.members`. It is closed after the client, which can therefore still release its
/// locks. Thread-safe.
public final class InstanceMember {
  private static final System.Logger log = System.getLogger(InstanceMember.class.getName());

  private final MemberAddress address;
  private final KvorumProperties.Embedded properties;
  private final ApplicationEventPublisher events;
  private final CompletableFuture<Void> startEnded = new CompletableFuture<>();
  private final Thread starter;
  private volatile @Nullable DurableMember member;
  private volatile @Nullable Throwable failure;
  private volatile boolean isClosed;

  InstanceMember(
      MemberAddress address,
      KvorumProperties.Embedded properties,
      ApplicationEventPublisher events) {
    this.address = address;
    this.properties = properties;
    this.events = events;
    DurableMember.Builder builder = newBuilder();
    starter = new Thread(() -> run(builder), "kvorum-member-start");
    starter.setDaemon(true);
  }

  /// Whether the member has started, is a voter, and has not stopped since. A rollout must wait for
  /// this before it restarts the next instance.
  public boolean isRunning() {
    DurableMember started = member;
    return started != null && started.isRunning();
  }

  Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  private DurableMember.Builder newBuilder() {
    if (properties.dataDirectory() == null || properties.dataDirectory().isBlank()) {
      throw new IllegalStateException(
          address.name() + " is a member, so it requires kvorum.embedded.data-directory");
    }
    DurableMember.Builder builder =
        DurableMember.builder()
            .name(address.name())
            .dataDirectory(Path.of(properties.dataDirectory()))
            .clientUrl(address.clientUrl())
            .initialMembers(
                properties.addresses().stream()
                    .collect(toMap(MemberAddress::name, MemberAddress::peerUrl)))
            .historyRetention(properties.historyRetention())
            .onFailure(this::fail);
    String host = properties.listenAddress();
    if (host != null) {
      builder
          .clientListenAddress(new InetSocketAddress(host, address.clientUrl().getPort()))
          .peerListenAddress(new InetSocketAddress(host, address.peerUrl().getPort()));
    }
    KvorumProperties.Tls tls = properties.tls();
    if (tls != null) {
      builder.tls(Path.of(tls.certificate()), Path.of(tls.privateKey()), Path.of(tls.trustedCas()));
    }
    properties.settings().forEach(builder::set);
    return builder;
  }

  /// Starts the member, and waits for it until the startup timeout.
  ///
  /// @throws IllegalStateException if it fails by then
  void start() throws InterruptedException {
    log.log(Level.INFO, "starting the member " + address.name() + " at " + address.clientUrl());
    starter.start();
    try {
      starter.join(Math.max(1, properties.startupTimeout().toMillis()));
    } catch (InterruptedException e) {
      close();
      throw e;
    }
    Throwable cause = failure;
    if (cause != null) {
      close();
      throw new IllegalStateException("the embedded member failed: " + cause.getMessage(), cause);
    }
    if (member == null) {
      log.log(Level.WARNING, address.name() + " is still starting; continuing without it");
    }
  }

  private void run(DurableMember.Builder builder) {
    try {
      member = builder.start();
      log.log(Level.INFO, "the member " + address.name() + " is running");
    } catch (RuntimeException | Error e) {
      if (!isClosed) {
        log.log(Level.ERROR, e.getMessage());
        fail(e);
      }
    } finally {
      startEnded.complete(null);
    }
  }

  private void fail(Throwable cause) {
    failure = cause;
    reportFailure();
  }

  /// Also runs after startup, during which Spring Boot declares the application live regardless.
  @EventListener(ApplicationReadyEvent.class)
  void reportFailure() {
    Throwable cause = failure;
    if (cause != null && !isClosed) {
      AvailabilityChangeEvent.publish(events, cause, LivenessState.BROKEN);
    }
  }

  void close() {
    isClosed = true;
    starter.interrupt();
    startEnded.join();
    DurableMember started = member;
    if (started != null) {
      started.close();
    }
  }
}
