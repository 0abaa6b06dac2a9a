package com.example.billing;

import io.kvorum.client.DistributedSemaphore;
import io.kvorum.client.KvorumClient;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.http.HttpStatus;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/// Lets instances restart one at a time, so that planned restarts keep the quorum. An instance
/// takes a durable permit and exits, its supervisor starts it again, and the new process releases
/// the permit once it is ready. If that never happens, the others stay up.
@RestController
class Restarts {
  private final DistributedSemaphore down;
  private final ApplicationAvailability availability;
  private final String instance;
  private volatile boolean isRequested;
  private volatile boolean hasRejoined;

  Restarts(
      KvorumClient client,
      ApplicationAvailability availability,
      @Value("${kvorum.instance-name}") String instance) {
    this.down = client.getSemaphore("restarts", 1);
    this.availability = availability;
    this.instance = instance;
  }

  @PostMapping("/restart")
  @ResponseStatus(HttpStatus.ACCEPTED)
  void request() {
    isRequested = true;
  }

  /// Both calls are idempotent, so one that fails is simply repeated by the next run.
  @Scheduled(fixedDelayString = "1s")
  void advance() {
    if (!hasRejoined) {
      if (availability.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC) {
        down.releaseDurable(instance);
        hasRejoined = true;
      }
    } else if (isRequested && down.tryAcquireDurable(instance, Duration.ZERO).isPresent()) {
      isRequested = false;
      new Thread(() -> System.exit(0)).start(); // the shutdown waits for this method
    }
  }
}
