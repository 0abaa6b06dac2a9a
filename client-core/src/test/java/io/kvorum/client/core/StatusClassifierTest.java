package io.kvorum.client.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.client.core.RpcException.Outcome;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

class StatusClassifierTest {
  private static final Status UNKNOWN = Status.UNKNOWN.withDescription("channel closed");

  @Test
  void writeToClosedConnection_classified_isTransientMemberFailure() {
    Throwable error = UNKNOWN.withCause(new ClosedChannelException()).asRuntimeException();

    Status status = StatusClassifier.statusOf(error);

    assertThat(StatusClassifier.isTransient(status)).isTrue();
    assertThat(StatusClassifier.isMemberFailure(status)).isTrue();
    assertThat(StatusClassifier.isTransient(StatusClassifier.fromAuthFailure(status))).isTrue();
    assertThat(StatusClassifier.writeOutcome(status)).isEqualTo(Outcome.UNKNOWN);
  }

  @Test
  void unknownFromServer_classified_isNotTransient() {
    Status status = StatusClassifier.statusOf(UNKNOWN.asRuntimeException());

    assertThat(StatusClassifier.isTransient(status)).isFalse();
  }
}
