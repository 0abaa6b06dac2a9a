package io.kvorum.raft.log;

import io.kvorum.common.Invariant;
import io.kvorum.raft.log.FrameBuffer.FrameContext;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/// The segment currently being appended to. Tracks the write position and which frames are synced.
///
/// Confined to the `log` thread. Frames are buffered until [#write] and are durable only after
/// [#force]. After a failure the segment's state is unknown and the log never uses it again
/// (raft-W8).
final class ActiveSegment implements Closeable {
  private final LogFile file;
  private final SegmentHeader header;
  private final int salt;
  private final FrameBuffer buffer;
  private long writtenBytes;
  private long nextSequence;
  private long syncedSequence;
  private int chainChecksum;

  private ActiveSegment(
      LogFile file, SegmentHeader header, FrameBuffer buffer, LogScan.Position end) {
    this.file = file;
    this.header = header;
    this.salt = header.salt();
    this.buffer = buffer;
    this.writtenBytes = end.offset();
    this.nextSequence = end.sequence();
    this.chainChecksum = end.chainChecksum();
    this.syncedSequence = end.sequence() - 1;
  }

  /// Starts a new segment in a preallocated file that still has a temporary name.
  static ActiveSegment create(LogFile preallocatedFile, SegmentHeader header, FrameBuffer buffer) {
    return new ActiveSegment(preallocatedFile, header, buffer, LogScan.Position.startOf(header));
  }

  /// Resumes a segment whose frames are synced up to `end`.
  static ActiveSegment resume(
      LogFile file, SegmentHeader header, FrameBuffer buffer, LogScan.Position end) {
    return new ActiveSegment(file, header, buffer, end);
  }

  SegmentHeader header() {
    return header;
  }

  /// The position of the next frame.
  LogScan.Position end() {
    return new LogScan.Position(writtenBytes + buffer.bytes(), nextSequence, chainChecksum);
  }

  boolean hasRoomFor(long frameBytes) {
    return writtenBytes + buffer.bytes() + frameBytes <= Sectors.dataBytes(header.capacity());
  }

  /// Starts a frame with exactly `payloadBytes` of payload, which must fit in the segment.
  ByteBuffer startFrame(int payloadBytes) {
    Invariant.check(
        hasRoomFor(FrameLayout.frameBytes(payloadBytes)),
        "segment has no space for a payload of %d bytes",
        payloadBytes);
    return buffer.startFrame(payloadBytes);
  }

  /// Completes the current frame and returns its location.
  EntryIndex.FrameLocation finishFrame() {
    long offset = writtenBytes + buffer.frameStart();
    chainChecksum =
        buffer.finishFrame(
            new FrameContext(salt, offset, nextSequence, syncedSequence, chainChecksum));
    nextSequence++;
    return new EntryIndex.FrameLocation(header.number(), Math.toIntExact(offset));
  }

  /// Whether any frames are unsynced.
  boolean hasUnsyncedFrames() {
    return syncedSequence < nextSequence - 1;
  }

  /// Writes the completed frames to the file without syncing. Returns the number of bytes written.
  int write() throws IOException {
    int bytes = buffer.bytes();
    buffer.writeTo(file, header.capacity(), salt, writtenBytes);
    writtenBytes += bytes;
    return bytes;
  }

  /// Makes all written frames durable.
  void force() throws IOException {
    Invariant.check(buffer.isEmpty(), "cannot sync with %d bytes still buffered", buffer.bytes());
    file.forceData();
    syncedSequence = nextSequence - 1;
  }

  /// Publishes a new segment: writes the header, syncs the file, and only then durably renames it
  /// to its final name.
  void publish(LogFiles files, String temporaryName) throws IOException {
    write();
    Invariant.check(
        header.syncedSequence() == nextSequence - 1,
        "header of segment %d covers frames up to %d, but the last frame is %d",
        header.number(),
        header.syncedSequence(),
        nextSequence - 1);
    file.writeFully(header.encode(), 0);
    file.forceData(); // the size was synced during preallocation
    files.rename(temporaryName, LogFileNames.segment(header.number()));
    files.forceDirectory();
    syncedSequence = nextSequence - 1;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
