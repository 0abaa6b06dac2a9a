package com.example.billing;

import io.kvorum.client.DistributedLock;
import io.kvorum.spring.KvorumLockRegistry;
import java.util.concurrent.TimeUnit;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/// Any instance can issue an invoice, but only one at a time.
@RestController
class Invoices {
  private final KvorumLockRegistry locks;
  private final Documents documents;

  Invoices(KvorumLockRegistry locks, Documents documents) {
    this.locks = locks;
    this.documents = documents;
  }

  @PostMapping("/invoices")
  String issue() throws InterruptedException {
    DistributedLock lock = locks.obtain("invoices");
    if (!lock.tryLock(30, TimeUnit.SECONDS)) {
      throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE);
    }
    try {
      return documents.issue("invoices", lock.permit());
    } finally {
      lock.unlock();
    }
  }
}
