package io.kvorum.replica.limits;

/// The sizes that follow from `--max-request-bytes`. The diagram shows which of them must be larger
/// than which:
///
/// ```
/// heap / 8 ≥ request ≥ command, as etcd would encode it
///              │             │ + the id of the proposal
///              │             ▼
///              │           entry ──▶ message to a peer, at most the longest of any member
///              ▼
///            gRPC message that is decoded ≤ gRPC message that is read
/// ```
///
/// The members of a cluster may have different settings. Each accepts from its peers every entry
/// that any of them can have accepted from a client. So no member refuses an entry because of its
/// own setting (decision 21).
///
/// @param requestBytes the largest command that clients may send
public record RequestSizes(int requestBytes) {
  /// The largest value of `--max-request-bytes`. etcd does not read longer messages from a peer
  /// either.
  public static final int MOST_REQUEST_BYTES = 512 << 20;

  /// While a large request is replicated, the leader has several copies of it on its heap: the
  /// request itself, the log entry, and one for each peer to which it is being sent.
  private static final int HEAP_SHARES = 8;

  /// Room for ids and terms, and for commands that have no limit of their own.
  private static final int ENTRY_OVERHEAD_BYTES = 1 << 20;

  private static final int RECEIVE_SLACK_BYTES = 512 << 10;
  private static final int READ_SLACK_BYTES = 4 << 20;

  /// The largest value of `--max-request-bytes` that a process with this heap can serve.
  public static long mostRequestBytes(long heapBytes) {
    return Math.min(MOST_REQUEST_BYTES, heapBytes / HEAP_SHARES);
  }

  /// The longest message that a process with this heap accepts from a peer. It is long enough for
  /// every entry that any member can have accepted, unless the heap is too small to hold it.
  public static int peerMessageBytes(long heapBytes) {
    return (int) Math.min(MOST_REQUEST_BYTES + ENTRY_OVERHEAD_BYTES, heapBytes / 2);
  }

  /// How many bytes of proposals may wait for the log at a time: four of the largest requests.
  public long waitingBytes() {
    return 4L * requestBytes;
  }

  /// The longest gRPC message that is decoded, as in etcd. If it is longer than the limit for
  /// requests, it is refused as too large afterwards.
  public int decodedBytes() {
    return requestBytes + RECEIVE_SLACK_BYTES;
  }

  /// The longest gRPC message that is read. Up to this size, a message that is too long to be
  /// decoded is refused with etcd's error. Beyond it, clients get the error of grpc-java.
  public int readBytes() {
    return requestBytes + READ_SLACK_BYTES;
  }

  /// The size above which a watch response is split, as in etcd.
  public int watchFragmentBytes() {
    return requestBytes + RECEIVE_SLACK_BYTES;
  }
}
