package io.kvorum.raft.log;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.log.SegmentReader.ReadResult;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;

/// Reads a range of entries from disk, verifying every frame. May be used from any thread. It opens
/// its own file handles, so it does not interfere with the writer. A segment that is dropped
/// concurrently can appear to be missing or corrupt.
final class EntryReader {
  private final LogFiles files;
  private final EntryIndex.View view;
  private final List<Entry> entries = new ArrayList<>();
  private long next;
  private long budgetBytes;

  EntryReader(LogFiles files, EntryIndex.View view) {
    this.files = files;
    this.view = view;
  }

  List<Entry> read(long fromIndex, long toIndexExclusive, long maxBytes) throws IOException {
    Invariant.check(
        fromIndex <= toIndexExclusive && toIndexExclusive <= view.lastIndex() + 1,
        "cannot read [%d, %d): the last index is %d",
        fromIndex,
        toIndexExclusive,
        view.lastIndex());
    if (fromIndex < view.firstIndex()) {
      throw new LogCompactedException(fromIndex, view.firstIndex());
    }
    next = fromIndex;
    budgetBytes = maxBytes;
    while (next < toIndexExclusive && budgetBytes > 0) {
      int slot = view.findSlot(next);
      readSegment(slot, toIndexExclusive);
    }
    return List.copyOf(entries);
  }

  /// Reads all slots that are in the same segment as `firstSlot`.
  private void readSegment(int firstSlot, long end) throws IOException {
    long segment = view.frame(firstSlot).segment();
    try (SegmentReader reader = SegmentReader.open(files, segment)) {
      while (next < end && budgetBytes > 0) {
        int slot = view.findSlot(next);
        if (view.frame(slot).segment() != segment) {
          return;
        }
        readSlot(reader, view.frame(slot).offset(), Math.min(end, view.endIndex(slot)));
      }
    } catch (NoSuchFileException e) {
      throw UnusableLogException.corrupt(LogFileNames.segment(segment), "the segment is missing");
    }
  }

  private void readSlot(SegmentReader reader, long offset, long end) throws IOException {
    long position = offset;
    while (next < end && budgetBytes > 0) {
      if (!(reader.readFrame(position) instanceof ReadResult.Frame frame)) {
        throw UnusableLogException.corrupt(reader.name() + " at " + position, "corrupt batch");
      }
      RecordReader records = new RecordReader(frame.records(), reader.name() + " at " + position);
      while (records.hasNext() && next < end && budgetBytes > 0) {
        if (records.next() instanceof LogRecord.EntryRecord entry && entry.id().index() == next) {
          addEntry(entry.id(), entry);
        }
      }
      position = frame.end();
    }
  }

  private void addEntry(EntryId id, LogRecord.EntryRecord entry) {
    int bytes = entry.payload().remaining();
    if (bytes > budgetBytes && !entries.isEmpty()) {
      budgetBytes = 0;
      return;
    }
    entries.add(new Entry(id, entry.kind(), ByteString.copyFrom(entry.payload())));
    budgetBytes -= bytes;
    next++;
  }
}
