package com.example.billing;

import io.kvorum.client.DistributedSemaphore;
import io.kvorum.client.KvorumClient;
import io.kvorum.spring.InstanceMember;
import java.time.Duration;
import java.util.Optional;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.HttpStatus;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/// Lets instances restart one at a time, so that planned restarts keep the quorum. An instance
/// takes a durable permit and exits, its supervisor starts it again, and the new process releases
/// the permit once its member is running. If that never happens, the others stay up.
@RestController
class Restarts {
  private final DistributedSemaphore down;
  private final Optional<InstanceMember> member;
  private final String instance;
  private volatile boolean isRequested;
  private volatile boolean hasRejoined;

  Restarts(
      KvorumClient client,
      Optional<InstanceMember> member,
      @Value("${kvorum.instance-name}") String instance) {
    this.down = client.getSemaphore("restarts", 1);
    this.member = member;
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
      if (member.map(InstanceMember::isRunning).orElse(true)) {
        down.releaseDurable(instance);
        hasRejoined = true;
      }
    } else if (isRequested && down.tryAcquireDurable(instance, Duration.ZERO).isPresent()) {
      isRequested = false;
      new Thread(() -> System.exit(0)).start(); // the shutdown waits for this method
    }
  }
}
