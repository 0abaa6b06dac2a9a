package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;

/// A persistent counter of how many times the log has been opened, stored in a separate file
/// (raft-RC7). See decision 4 for the layout.
///
/// The epoch distinguishes proposals from different starts and lets peers detect a member running
/// on a stale copy of its disk (raft-M12). It must therefore be durable before the member sends any
/// message.
final class BootEpoch {
  private static final long MAGIC = 0x4b5645504f434831L; // KVEPOCH1
  private static final int BYTES = 40;
  private static final int CHECKSUM_OFFSET = 36;

  private final LogFiles files;
  private final UUID logId;

  BootEpoch(LogFiles files, UUID logId) {
    this.files = files;
    this.logId = logId;
  }

  /// Initializes the counter to 0, which is never a valid epoch.
  void create() throws IOException {
    write(0);
  }

  /// Durably increments the counter and returns the new epoch, starting at 1.
  long advance() throws IOException {
    long next = read() + 1;
    write(next);
    return next;
  }

  /// Returns the latest epoch, or 0 if the log has never been opened.
  long read() throws IOException {
    if (!files.list().contains(LogFileNames.EPOCH)) {
      throw UnusableLogException.corrupt(LogFileNames.EPOCH, "the file is missing");
    }
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    try (LogFile file = files.openForRead(LogFileNames.EPOCH)) {
      if (file.size() != BYTES) {
        throw UnusableLogException.corrupt(
            LogFileNames.EPOCH, "unexpected size of " + file.size() + " bytes");
      }
      file.readFully(bytes, 0);
    }
    bytes.flip();
    if (bytes.getInt(CHECKSUM_OFFSET) != Checksum.compute(bytes.slice(0, CHECKSUM_OFFSET))
        || bytes.getLong() != MAGIC) {
      throw UnusableLogException.corrupt(LogFileNames.EPOCH, "checksum mismatch");
    }
    UUID owner = new UUID(bytes.getLong(), bytes.getLong());
    if (!owner.equals(logId)) {
      throw new UnusableLogException(
          UnusableLogException.Reason.IDENTITY_MISMATCH,
          "the boot epoch file belongs to a different log: " + owner);
    }
    return bytes.getLong();
  }

  private void write(long epoch) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    bytes.putLong(MAGIC);
    bytes.putLong(logId.getMostSignificantBits()).putLong(logId.getLeastSignificantBits());
    bytes.putLong(epoch).putInt(0);
    bytes.putInt(Checksum.compute(bytes.duplicate().flip())).flip();
    String temporary = LogFileNames.EPOCH + LogFileNames.TEMP_SUFFIX;
    try (LogFile file = files.create(temporary)) {
      file.writeFully(bytes, 0);
      file.forceAll();
    }
    files.rename(temporary, LogFileNames.EPOCH);
    files.forceDirectory();
  }
}
