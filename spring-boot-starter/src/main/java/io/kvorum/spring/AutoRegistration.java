package io.kvorum.spring;

import io.kvorum.client.ClientException;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Registration;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.log.LogAccessor;

/// Keeps this instance registered while it is ready. The thread `kvorum-registration` makes the
/// first write, which waits for the cluster; the client's [Registration] does the rest.
/// Thread-safe.
final class AutoRegistration
    implements SmartLifecycle, ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {
  private static final LogAccessor log = new LogAccessor(AutoRegistration.class);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final KvorumClient client;
  private final KvorumProperties properties;
  private final Supplier<Optional<Instance>> self;
  private final Runnable onRegistered;

  // Guarded by this.
  private boolean isRunning;
  private boolean isReady;
  private boolean wasRegistered; // since the start
  private @Nullable Thread registrar; // null unless it should be registered

  private volatile @Nullable Registration<ServiceEntry> registration;
  private volatile @Nullable ClientException firstWriteFailure;

  /// What to register.
  record Instance(String key, ServiceEntry entry) {}

  /// @param self empty if the application has no port
  AutoRegistration(
      KvorumClient client,
      KvorumProperties properties,
      Supplier<Optional<Instance>> self,
      Runnable onRegistered) {
    this.client = client;
    this.properties = properties;
    this.self = self;
    this.onRegistered = onRegistered;
  }

  /// Returns the missing permission that keeps this instance from being registered, if any.
  Optional<ClientException> denial() {
    return Optional.ofNullable(firstWriteFailure)
        .or(() -> Optional.ofNullable(registration).flatMap(Registration::failure))
        .filter(failure -> failure.reason() == ClientException.Reason.PERMISSION_DENIED);
  }

  @Override
  public synchronized void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
    isReady = event.getState() == ReadinessState.ACCEPTING_TRAFFIC;
    reconcile();
  }

  @Override
  public synchronized void start() {
    isRunning = true;
    reconcile();
  }

  /// Leaves, and then gives the callers time to notice. The default phase puts that before the web
  /// server's graceful shutdown.
  @Override
  public synchronized void stop() {
    isRunning = false;
    reconcile();
    if (wasRegistered) {
      wasRegistered = false;
      try {
        Thread.sleep(properties.discovery().shutdownDelay().toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return isRunning;
  }

  private void reconcile() {
    boolean isWanted = isRunning && isReady;
    if (isWanted && registrar == null) {
      self.get()
          .ifPresent(instance -> {
            registrar = new Thread(() -> register(instance), "kvorum-registration");
            registrar.setDaemon(true);
            registrar.start();
          });
    } else if (!isWanted && registrar != null) {
      registrar.interrupt();
      registrar = null;
      firstWriteFailure = null;
      Registration<ServiceEntry> ended = registration;
      registration = null;
      if (ended != null) {
        ended.close();
      }
    }
  }

  private void register(Instance instance) {
    try {
      for (boolean isFirst = true; ; isFirst = false) {
        try {
          adopt(
              client
                  .withCodec(ServiceEntry.CODEC)
                  .register(instance.key(), instance.entry(), properties.sessionTtl()),
              instance);
          return;
        } catch (ClientException e) {
          if (!recordFailure(e)) {
            return;
          }
          if (isFirst) {
            log.warn("cannot register " + instance.key() + "; retrying: " + e.getMessage());
          }
        }
        Thread.sleep(RETRY_DELAY.toMillis());
      }
    } catch (InterruptedException e) {
      // The instance is no longer ready.
    }
  }

  private synchronized boolean recordFailure(ClientException failure) {
    boolean isWanted =
        Thread.currentThread().equals(registrar)
            && failure.reason() != ClientException.Reason.CLOSED;
    if (isWanted) {
      firstWriteFailure = failure;
    }
    return isWanted;
  }

  private void adopt(Registration<ServiceEntry> created, Instance instance) {
    synchronized (this) {
      if (!Thread.currentThread().equals(registrar)) {
        created.close();
        return;
      }
      registration = created;
      firstWriteFailure = null;
      wasRegistered = true;
    }
    log.info("registered " + instance.key() + " at " + instance.entry().address());
    onRegistered.run();
  }
}
