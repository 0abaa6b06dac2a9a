package io.kvorum.replica.limits;

/// Size limits derived from `--max-request-bytes`. They are related as follows:
///
/// ```
/// heap / 8 ≥ request ≥ command, as etcd would encode it
///              │             │ + proposal ID
///              │             ▼
///              │           entry ──▶ peer message, up to the maximum of any member
///              ▼
///            max decoded gRPC message ≤ max received gRPC message
/// ```
///
/// Members can be configured differently. Each accepts from its peers any entry that any member
/// could have accepted from a client, so a member never rejects an entry because of its own setting
/// (decision 5).
///
/// @param requestBytes the maximum size of a client command
public record RequestSizes(int requestBytes) {
  /// The default for `--max-key-bytes`, which is independent of the other sizes.
  public static final int DEFAULT_MAX_KEY_BYTES = 32 << 10;

  /// The upper bound for `--max-request-bytes`, which is also etcd's maximum peer message size.
  public static final int MAX_REQUEST_BYTES = 512 << 20;

  /// While replicating a large request, the leader holds several copies on the heap: the request,
  /// the log entry, and one per peer that it is being sent to.
  private static final int HEAP_DIVISOR = 8;

  /// Headroom for IDs, terms, and commands that have no size limit.
  private static final int ENTRY_OVERHEAD_BYTES = 1 << 20;

  private static final int RECEIVE_SLACK_BYTES = 512 << 10;
  private static final int READ_SLACK_BYTES = 4 << 20;

  /// Returns the largest `--max-request-bytes` that this heap size supports.
  public static long maxRequestBytes(long heapBytes) {
    return Math.min(MAX_REQUEST_BYTES, heapBytes / HEAP_DIVISOR);
  }

  /// Returns the maximum inbound peer message size for this heap size. Unless the heap is too
  /// small, this is large enough for any entry that any member could have accepted.
  public static int maxPeerMessageBytes(long heapBytes) {
    return (int) Math.min(MAX_REQUEST_BYTES + ENTRY_OVERHEAD_BYTES, heapBytes / 2);
  }

  /// Returns the size of the largest gRPC message that the server will decode, as in etcd. A
  /// message that exceeds the request limit is then rejected as too large.
  public int maxDecodedBytes() {
    return requestBytes + RECEIVE_SLACK_BYTES;
  }

  /// Returns the size of the largest gRPC message that the server will receive. Up to this size, a
  /// message too large to decode is rejected with etcd's error; beyond it, clients get grpc-java's
  /// error.
  public int maxReceivedBytes() {
    return requestBytes + READ_SLACK_BYTES;
  }

  /// Returns the size above which a watch response is fragmented, as in etcd.
  public int watchFragmentBytes() {
    return requestBytes + RECEIVE_SLACK_BYTES;
  }
}
