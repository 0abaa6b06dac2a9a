package io.kvorum.mvcc.rocks;

/// Thrown instead of starting optional work that could fill the disk. The store remains usable.
public final class InsufficientSpaceException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  InsufficientSpaceException(long requiredBytes, long usableBytes) {
    super(
        "not enough disk space to defragment: %d bytes are required, but %d are available"
            .formatted(requiredBytes, usableBytes));
  }
}
