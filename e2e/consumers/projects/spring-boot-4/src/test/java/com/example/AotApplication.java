package com.example;

import io.kvorum.spring.LeaderOnly;
import java.util.concurrent.CountDownLatch;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/// The application that [AotTest] builds. It exits once its job has run.
@EnableAutoConfiguration
@EnableScheduling
public class AotApplication {
  private static final CountDownLatch hasRun = new CountDownLatch(1);

  @Scheduled(fixedDelay = 100)
  @LeaderOnly
  void run() {
    hasRun.countDown();
  }

  public static void main(String[] args) throws InterruptedException {
    try (var context = SpringApplication.run(AotApplication.class, args)) {
      hasRun.await();
      System.out.println("the job has run");
    }
  }
}
