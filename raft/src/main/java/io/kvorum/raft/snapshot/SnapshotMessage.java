package io.kvorum.raft.snapshot;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.SnapshotMetadata;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;

/// The messages of the snapshot transfer protocol.
///
/// ```
/// sender:   Begin            Chunk* FileEnd   Chunk* FileEnd  ...
/// receiver:        Resume                                        Result
/// ```
///
/// The receiver can send `Result` at any time and sends nothing after it. Files are identified by
/// their index in `Begin`.
public sealed interface SnapshotMessage {
  /// Why a snapshot is sent. A receiver accepts only one kind.
  enum Kind {
    /// The leader's core has offered it to a lagging follower.
    CATCH_UP,
    /// Any member has verified it for one whose state is damaged (raft-S11). The offer must never
    /// reach a core, which would take the sender for the leader.
    REPAIR
  }

  /// Starts a snapshot transfer.
  ///
  /// @param offer the `SnapshotOffer` to deliver to the receiver's core once the transfer completes
  record Begin(Kind kind, Envelope offer, SnapshotId id, List<SnapshotFile> files)
      implements SnapshotMessage {
    /// An upper bound well above the file count of any real snapshot.
    public static final int MAX_FILES = 1 << 16;

    public Begin {
      files = List.copyOf(files);
      Invariant.check(
          offer.message() instanceof RaftMessage.SnapshotOffer, "%s is not an offer", offer);
      Invariant.check(files.size() <= MAX_FILES, "too many files: %d", files.size());
      Invariant.check(hasUniqueNames(files), "duplicate file names");
    }

    /// Whether all file names are distinct.
    public static boolean hasUniqueNames(List<SnapshotFile> files) {
      Set<String> names = new HashSet<>();
      return files.stream().allMatch(file -> names.add(file.name()));
    }

    SnapshotMetadata metadata() {
      return ((RaftMessage.SnapshotOffer) offer.message()).metadata();
    }

    long sizeBytes() {
      return files.stream().mapToLong(SnapshotFile::sizeBytes).sum();
    }
  }

  /// The indexes of the files that the receiver already has, in ascending order.
  record Resume(List<Integer> completedFiles) implements SnapshotMessage {
    public Resume {
      completedFiles = List.copyOf(completedFiles);
    }
  }

  /// A chunk of a file. Chunks are sent in order.
  ///
  /// @param checksum the CRC32C of the chunk
  record Chunk(int file, long offset, ByteString bytes, int checksum) implements SnapshotMessage {
    static Chunk of(int file, long offset, ByteString bytes) {
      return new Chunk(file, offset, bytes, computeChecksum(bytes));
    }

    boolean hasValidChecksum() {
      return checksum == computeChecksum(bytes);
    }

    private static int computeChecksum(ByteString bytes) {
      CRC32C crc = new CRC32C();
      crc.update(bytes.asReadOnlyByteBuffer());
      return (int) crc.getValue();
    }
  }

  /// Marks the end of a file.
  ///
  /// @param checksum the CRC32C of the whole file
  record FileEnd(int file, int checksum) implements SnapshotMessage {}

  /// The receiver's final response.
  ///
  /// @param reason why the snapshot was rejected, for logging, except for [#NO_SPACE]
  record Result(Outcome outcome, String reason) implements SnapshotMessage {
    /// How the reason starts if the files do not fit. Part of the protocol (raft-S14).
    static final String NO_SPACE = "not enough disk space for a snapshot";

    /// The outcome of the transfer.
    public enum Outcome {
      /// The files are complete and durable, and the receiver's core has been notified.
      DELIVERED,
      /// The receiver's core was not notified.
      REJECTED
    }
  }
}
