package io.kvorum.replica.kv;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.replica.proto.command.StandbyStep;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Events that are too many to keep in memory, stored in chunks until all of them have arrived.
/// Valid while `batch` is open. The chunks outlive it, so the caller keeps their count.
public record StagedEvents(ApplyBatch batch, long chunkCount) {
  /// Adds a chunk, and returns the new count.
  public long append(List<Event> events) {
    StandbyStep.Chunk chunk = StandbyStep.Chunk.newBuilder().addAllEvents(events).build();
    batch.staging().put(chunkCount, chunk.toByteString());
    return chunkCount + 1;
  }

  /// Returns the staged events, read one chunk at a time, and then `last`.
  public Stream<Event> followedBy(List<Event> last) {
    return Stream.concat(
        LongStream.range(0, chunkCount).boxed().flatMap(number -> chunk(number).stream()),
        last.stream());
  }

  public List<Event> chunk(long number) {
    batch.yieldNow();
    try {
      return StandbyStep.Chunk.parseFrom(batch.staging().get(number)).getEventsList();
    } catch (InvalidProtocolBufferException e) {
      throw StorageException.corruption("staged chunk %d is corrupt", number);
    }
  }

  public void discard() {
    batch.staging().clear(chunkCount);
  }
}
