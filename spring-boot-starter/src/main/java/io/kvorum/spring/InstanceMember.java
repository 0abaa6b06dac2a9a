package io.kvorum.spring;

import static java.util.stream.Collectors.toMap;

import io.kvorum.embedded.DurableMember;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.core.log.LogAccessor;
import org.springframework.util.Assert;

/// The member that this instance runs. The bean exists only if the instance is listed in
/// `kvorum.embedded.members`. It is closed after the client, which can therefore still release its
/// locks. Thread-safe.
final class InstanceMember {
  private static final LogAccessor log = new LogAccessor(InstanceMember.class);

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
    starter = new Thread(() -> startMember(builder), "kvorum-member-start");
    starter.setDaemon(true);
  }

  /// Whether the member has started, is a voter, and has not stopped since.
  boolean isRunning() {
    DurableMember started = member;
    return started != null && started.isRunning();
  }

  Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  private DurableMember.Builder newBuilder() {
    DurableMember.Builder builder =
        DurableMember.builder()
            .name(address.name())
            .dataDirectory(dataDirectory())
            .clientUrl(address.clientUrl())
            .initialMembers(
                properties.addresses().stream()
                    .collect(toMap(MemberAddress::name, MemberAddress::peerUrl)))
            .historyRetention(properties.historyRetention())
            .onFailure(this::fail);
    String host = properties.listenAddress();
    if (host != null) {
      // The JDK would take an empty host to mean loopback.
      Assert.state(!host.isEmpty(), "kvorum.embedded.listen-address must not be empty");
      builder
          .clientListenAddress(new InetSocketAddress(host, address.clientUrl().getPort()))
          .peerListenAddress(new InetSocketAddress(host, address.peerUrl().getPort()));
    }
    KvorumProperties.Tls tls = properties.tls();
    if (tls != null) {
      builder.tls(Path.of(tls.certificate()), Path.of(tls.privateKey()), Path.of(tls.trustedCas()));
    }
    if (properties.rootPassword() != null) {
      builder.rootPassword(properties.rootPassword());
    }
    if (properties.allowInsecure()) {
      builder.allowInsecure();
    }
    // Two property sources can spell one flag differently, and then both are in the map. Spring
    // Boot lists the one that takes precedence first, whereas the builder keeps the last.
    var settings = new ArrayDeque<>(properties.settings().entrySet());
    settings
        .descendingIterator()
        .forEachRemaining(setting -> builder.set(setting.getKey(), setting.getValue()));
    return builder;
  }

  private Path dataDirectory() {
    String directory = properties.dataDirectory();
    if (directory == null || directory.isEmpty()) {
      throw new IllegalStateException(
          address.name() + " is a member, so it requires kvorum.embedded.data-directory");
    }
    return Path.of(directory);
  }

  /// Starts the member, and waits for it until the startup timeout.
  ///
  /// @throws IllegalStateException if it fails by then
  void start() throws InterruptedException {
    log.info("starting the member " + address.name() + " at " + address.clientUrl());
    starter.start();
    try {
      starter.join(Math.max(1, properties.startupTimeout().toMillis()));
    } catch (InterruptedException e) {
      close();
      throw e;
    }
    checkNotFailed();
    if (member == null) {
      log.warn(address.name() + " is still starting, so the application is not ready yet");
    }
  }

  /// Waits until the member is a voter, so that a rollout does not stop the next one too early.
  void awaitVoter() throws InterruptedException {
    starter.join();
    checkNotFailed();
    Assert.state(!isClosed, "the application was stopped before its member had started");
  }

  private void checkNotFailed() {
    Throwable cause = failure;
    if (cause != null) {
      close();
      String message =
          String.valueOf(cause.getMessage())
              .replace("tls()", "kvorum.embedded.tls")
              .replace("rootPassword()", "kvorum.embedded.root-password")
              .replace("allowInsecure()", "kvorum.embedded.allow-insecure");
      throw new IllegalStateException("the embedded member failed: " + message, cause);
    }
  }

  private void startMember(DurableMember.Builder builder) {
    try {
      member = builder.start();
      log.info("the member " + address.name() + " is running");
    } catch (RuntimeException | Error e) {
      if (!isClosed) {
        fail(e);
      }
    } finally {
      startEnded.complete(null);
    }
  }

  private void fail(Throwable cause) {
    failure = cause;
    if (!isClosed) {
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
