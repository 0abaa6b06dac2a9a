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

/// Completes responses to applied commands that return too many key-values to read during apply
/// ([LateRead]). [LargeReads] reads them afterward, as of the command's revision, and reserves
/// memory for them.
///
/// This can fail if a compaction removes the key-values first or memory is short. The command has
/// taken effect regardless.
final class LateAnswers {
  private final LargeReads reads;

  LateAnswers(LargeReads reads) {
    this.reads = reads;
  }

  /// Reads the key-values and responds with the message that `fill` builds from them.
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

  /// Converts the result to a message whose key-values alias the encoded bytes.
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
