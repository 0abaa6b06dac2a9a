package io.kvorum.replica.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.peer.PeerLimits;
import org.junit.jupiter.api.Test;

/// Checks that interdependent size limits are consistent.
class RequestSizesTest {
  private static final long HEAP_BYTES = 512L << 20;

  @Test
  void largestRequestOfAnyMember_replicated_fitsAMessageToAPeer() {
    long maxBytes = RequestSizes.maxRequestBytes(HEAP_BYTES);

    PeerLimits peers = PeerLimits.defaults(RequestSizes.peerMessageBytes(HEAP_BYTES));

    assertThat((long) peers.messageBytes()).isGreaterThan(maxBytes + (1 << 20));
    assertThat(RequestSizes.peerMessageBytes(Long.MAX_VALUE))
        .isGreaterThan(RequestSizes.MAX_REQUEST_BYTES);
  }

  @Test
  void largestRequest_withOverhead_fitsReadAndQueueLimits() {
    RequestSizes sizes = new RequestSizes(RequestSizes.MAX_REQUEST_BYTES);

    assertThat(sizes.decodedBytes()).isGreaterThan(sizes.requestBytes());
    assertThat(sizes.readBytes()).isGreaterThan(sizes.decodedBytes());
    assertThat(sizes.maxQueuedBytes()).isGreaterThan(sizes.requestBytes());
  }
}
