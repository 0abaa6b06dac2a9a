package io.kvorum.benchmarks.load;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import java.util.SplittableRandom;

/// Reads existing keys.
///
/// @param size the number of keys per response; 1 for [Shape#KEY]
/// @param serializable whether to use serializable reads
public record RangeLoad(Keys keys, Shape shape, int size, boolean serializable)
    implements Workload {
  private static final MethodDescriptor<RangeRequest, byte[]> RANGE =
      RawAnswers.of(KVGrpc.getRangeMethod());
  private static final MethodDescriptor<RangeRequest, byte[]> STREAM =
      RawAnswers.of(KVGrpc.getRangeStreamMethod());

  /// The access pattern.
  public enum Shape {
    /// A point lookup.
    KEY,
    /// A fixed-size range that starts at a random key.
    SPAN,
    /// A paginated scan of all keys at one revision. Each response also counts the remaining keys.
    PAGE,
    /// The same range as [#SPAN], read as a stream.
    STREAM
  }

  public RangeLoad {
    if (size < 1 || size > keys.count()) {
      throw new IllegalArgumentException(
          "range size %d must be between 1 and the key count %d".formatted(size, keys.count()));
    }
  }

  @Override
  public Caller caller(Connection connection, int index, SplittableRandom random) {
    return switch (shape) {
      case KEY -> done -> ask(connection, one(random), done);
      case SPAN -> done -> ask(connection, span(random), done);
      case PAGE -> new Pages(connection, random.nextInt(keys.count()));
      case STREAM -> done -> stream(connection, span(random), done);
    };
  }

  private RangeRequest one(SplittableRandom random) {
    return RangeRequest.newBuilder()
        .setKey(keys.key(random.nextInt(keys.count())))
        .setSerializable(serializable)
        .build();
  }

  private RangeRequest span(SplittableRandom random) {
    int first = random.nextInt(keys.count() - size + 1);
    return RangeRequest.newBuilder()
        .setKey(keys.key(first))
        .setRangeEnd(keys.key(first + (long) size))
        .setSerializable(serializable)
        .build();
  }

  private void ask(Connection connection, RangeRequest request, Completion done) {
    connection.call(RANGE, request, done::failed, answer -> end(keysIn(answer), done));
  }

  private void end(int found, Completion done) {
    if (found == size) {
      done.succeeded("range", found);
    } else {
      done.failed(Status.NOT_FOUND); // the keys were not preloaded, or the response is wrong
    }
  }

  private static int keysIn(byte[] answer) {
    return RawAnswers.count(answer, RangeResponse.KVS_FIELD_NUMBER);
  }

  private void stream(Connection connection, RangeRequest request, Completion done) {
    connection.stream(
        STREAM,
        request,
        new ClientCall.Listener<>() {
          private int found;

          @Override
          public void onMessage(byte[] piece) {
            found +=
                RawAnswers.count(
                    piece,
                    RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER,
                    RangeResponse.KVS_FIELD_NUMBER);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
              end(found, done);
            } else {
              done.failed(status);
            }
          }
        });
  }

  /// Pages through to the last key, then starts over at a new revision.
  private final class Pages implements Caller {
    private final Connection connection;
    private long next;
    private long revision; // 0 means the current revision

    Pages(Connection connection, long first) {
      this.connection = connection;
      this.next = first;
    }

    @Override
    public void begin(Completion done) {
      RangeRequest page =
          RangeRequest.newBuilder()
              .setKey(keys.key(next))
              .setRangeEnd(keys.end())
              .setLimit(size)
              .setRevision(revision)
              .setSerializable(serializable)
              .build();
      connection.call(RANGE, page, done::failed, answer -> turn(answer, done));
    }

    private void turn(byte[] answer, Completion done) {
      int found = keysIn(answer);
      if (found == 0) {
        next = 0;
        revision = 0;
        done.failed(Status.NOT_FOUND);
        return;
      }
      next += found;
      revision = revision == 0 ? RawAnswers.revision(answer) : revision;
      if (next >= keys.count()) {
        next = 0;
        revision = 0;
      }
      done.succeeded("page", found);
    }
  }
}
