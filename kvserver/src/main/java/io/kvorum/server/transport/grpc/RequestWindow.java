package io.kvorum.server.transport.grpc;

/// Sizes the flow-control window for the requests of one HTTP/2 connection (decision 13).
///
/// A client can send one window per round trip, so a long link needs a large one. But if the member
/// reads more slowly than the client sends, a large window only fills the socket. The credit for
/// watch events and the keep-alives arrive behind that backlog, and would be late by seconds.
///
/// The window is therefore sampled with a ping, whose acknowledgment takes the same path as the
/// requests. If the socket has been empty at some time while the ping was in flight, the member
/// keeps up, and what has arrived in that time is what the link holds. The window then doubles
/// until it is four times that. If the socket was never empty, the member is behind, and the window
/// halves.
///
/// At 100 Mbit/s and 80 ms, for example, 1 MB arrives during a ping, so the window grows to 4 MiB
/// in four samples. Not thread-safe.
final class RequestWindow {
  /// Enough for thousands of small requests, and about 50 ms of work for a warm member.
  static final int INITIAL_BYTES = 256 << 10;

  /// A member whose code is not compiled yet can take seconds to read the initial window, so the
  /// calls in it would time out before they begin. This is HTTP/2's default window.
  static final int MIN_BYTES = 64 << 10;

  /// The same as grpc-go's, which etcd uses.
  static final int MAX_BYTES = 16 << 20;

  /// Credit is returned once half of the window is used, so a client that the window limits can
  /// send as little as half of it in a round trip. A quarter leaves a margin.
  private static final int SAMPLE_DIVISOR = 4;

  private int bytes = INITIAL_BYTES;
  private long receivedBytes; // since the last ping was sent or acknowledged
  private boolean isSampling;
  private long drainCountAtPing;

  int bytes() {
    return bytes;
  }

  /// Records a DATA frame, and returns whether the caller must send a ping.
  ///
  /// @param drainCount how many reads have emptied the socket so far
  boolean onData(int frameBytes, long drainCount) {
    receivedBytes += frameBytes;
    if (isSampling || receivedBytes < bytes / SAMPLE_DIVISOR) {
      return false;
    }
    isSampling = true;
    receivedBytes = 0;
    drainCountAtPing = drainCount;
    return true;
  }

  /// Ends the sample, which can change [#bytes].
  void onPingAck(long drainCount) {
    if (isSampling && drainCount == drainCountAtPing) {
      bytes = Math.max(MIN_BYTES, bytes / 2);
    } else if (isSampling && receivedBytes >= bytes / SAMPLE_DIVISOR) {
      bytes = Math.min(MAX_BYTES, 2 * bytes);
    }
    isSampling = false;
    receivedBytes = 0;
  }
}
