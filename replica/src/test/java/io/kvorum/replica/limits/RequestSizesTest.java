package io.kvorum.replica.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.peer.PeerLimits;
import org.junit.jupiter.api.Test;

/// Checks that interdependent size limits are consistent.
class RequestSizesTest {
  private static final long HEAP_BYTES = 512L << 20;

  @Test
  void largestRequest_replicated_fitsInPeerMessage() {
    long maxBytes = RequestSizes.maxRequestBytes(HEAP_BYTES);

    PeerLimits peers = PeerLimits.defaults(RequestSizes.maxPeerMessageBytes(HEAP_BYTES));

    assertThat((long) peers.messageBytes()).isGreaterThan(maxBytes + (1 << 20));
    assertThat(RequestSizes.maxPeerMessageBytes(Long.MAX_VALUE))
        .isGreaterThan(RequestSizes.MAX_REQUEST_BYTES);
  }

  @Test
  void largestRequest_withOverhead_fitsReadLimits() {
    RequestSizes sizes = new RequestSizes(RequestSizes.MAX_REQUEST_BYTES);

    assertThat(sizes.maxDecodedBytes()).isGreaterThan(sizes.requestBytes());
    assertThat(sizes.maxReceivedBytes()).isGreaterThan(sizes.maxDecodedBytes());
  }
}
