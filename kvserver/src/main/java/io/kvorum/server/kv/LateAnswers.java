package io.kvorum.server.kv;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.replica.command.ApplyResult.LateRead;
import io.kvorum.replica.kv.LateFilling;
import io.kvorum.server.admission.ReadBudget.Size;
import io.kvorum.server.kv.LargeReads.Sized;
import io.kvorum.server.kv.PinnedRead.RangeAnswer;
import io.kvorum.server.kv.PinnedRead.SizedRange;
import io.kvorum.server.rpc.Reply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Completes the answers to applied commands that return too many pairs to read them during the
/// apply ([LateRead]). [LargeReads] reads these pairs afterwards, as they were when the command
/// ran, and reserves memory for them.
///
/// This can fail, because a compaction may remove the pairs first or there may be too little
/// memory. The command has taken effect nevertheless.
final class LateAnswers {
  private final LargeReads reads;

  LateAnswers(LargeReads reads) {
    this.reads = reads;
  }

  /// Reads the pairs and answers the call with the message that `fill` creates from them.
  <M extends MessageLite> void answer(
      List<LateRead> late, Reply<Answer<M>> reply, Function<LateFilling, M> fill) {
    reply.tookEffect();
    reads.answerAuthorized(reply, read -> sized(read, late, fill));
  }

  private static <M extends MessageLite> Sized<Answer<M>> sized(
      PinnedRead read, List<LateRead> late, Function<LateFilling, M> fill) {
    Map<Integer, SizedRange> ranges = new HashMap<>();
    Size size = Size.ZERO;
    for (LateRead each : late) {
      SizedRange range = read.size(read.state().before(each.end()), each.query());
      ranges.put(each.operation(), range);
      long messageBytes = range.size().bytes() + range.rows() * PinnedRead.PAIR_OVERHEAD_BYTES;
      size = size.plus(range.size()).plus(new Size(0, messageBytes));
    }
    return new Sized<>(size, () -> new Answer.Whole<>(fill.apply(new LateFilling(found(ranges)))));
  }

  private static Map<Integer, RangeResponse> found(Map<Integer, SizedRange> ranges) {
    Map<Integer, RangeResponse> found = new HashMap<>();
    ranges.forEach((operation, range) -> found.put(operation, message(range.answer().get())));
    return found;
  }

  /// Returns the answer as a message. Its pairs share the bytes from which they were parsed.
  private static RangeResponse message(RangeAnswer answer) {
    LargeAnswer bytes =
        new LargeAnswer(RangeReads.parts(ResponseHeader.getDefaultInstance(), answer));
    try {
      CodedInputStream in = bytes.toByteString().newCodedInput();
      in.enableAliasing(true);
      return RangeResponse.parseFrom(in);
    } catch (IOException e) {
      throw new UncheckedIOException("reading from memory failed", e);
    }
  }
}
