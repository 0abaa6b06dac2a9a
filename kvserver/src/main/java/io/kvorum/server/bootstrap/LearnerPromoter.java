package io.kvorum.server.bootstrap;

import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.common.Threads;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.server.config.MemberConfig.Discovery;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Requests promotion to voter for a learner started with `--join`. The leader rejects the request
/// until the learner has caught up, so a dedicated thread retries until it succeeds and then exits.
final class LearnerPromoter implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LearnerPromoter.class);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

  private final Thread thread;

  private LearnerPromoter(Thread thread) {
    this.thread = thread;
  }

  /// Starts the promotion thread.
  ///
  /// @param isLearner whether this member is still a learner, according to its local state
  static LearnerPromoter start(MemberId self, Discovery.Join join, BooleanSupplier isLearner) {
    return new LearnerPromoter(Threads.start("learner-promoter", () -> run(self, join, isLearner)));
  }

  private static void run(MemberId self, Discovery.Join join, BooleanSupplier isLearner) {
    try (RpcClient client = DiscoveryClientFactory.create(join.cluster())) {
      String lastReason = "";
      while (isLearner.getAsBoolean()) {
        try {
          client.members().promote(self.value()).join();
          log.atInfo()
              .addKeyValue("member-id", self)
              .log("this member has caught up and is now a voter");
          return;
        } catch (CompletionException e) {
          if (!(e.getCause() instanceof RpcException failure)) {
            throw e;
          }
          String reason = String.valueOf(failure.getMessage());
          if (!reason.equals(lastReason)) {
            log.atInfo().addKeyValue("reason", reason).log("waiting to be promoted to a voter");
            lastReason = reason;
          }
        }
        Thread.sleep(RETRY_INTERVAL);
      }
    } catch (DiscoveryException e) {
      log.atError()
          .addKeyValue("error", e.getMessage())
          .log("failed to request promotion; this member remains a learner");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
