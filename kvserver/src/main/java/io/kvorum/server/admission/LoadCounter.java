package io.kvorum.server.admission;

import io.kvorum.proto.health.Load;

/// Counts requests and the bytes of messages. Not thread-safe.
public final class LoadCounter {
  private long reads;
  private long writes;
  private long other;
  private long receivedBytes;
  private long sentBytes;

  /// How a message is counted.
  public enum MessageKind {
    READ_REQUEST,
    WRITE_REQUEST,
    OTHER_REQUEST,
    RESPONSE
  }

  public void add(MessageKind kind, long bytes) {
    switch (kind) {
      case READ_REQUEST -> reads++;
      case WRITE_REQUEST -> writes++;
      case OTHER_REQUEST -> other++;
      case RESPONSE -> {}
    }
    if (kind == MessageKind.RESPONSE) {
      sentBytes += bytes;
    } else {
      receivedBytes += bytes;
    }
  }

  /// Returns the counts, multiplied by `weight` and rounded.
  public Load toLoad(double weight) {
    return Load.newBuilder()
        .setReads(Math.round(reads * weight))
        .setWrites(Math.round(writes * weight))
        .setOther(Math.round(other * weight))
        .setReceivedBytes(Math.round(receivedBytes * weight))
        .setSentBytes(Math.round(sentBytes * weight))
        .build();
  }
}
