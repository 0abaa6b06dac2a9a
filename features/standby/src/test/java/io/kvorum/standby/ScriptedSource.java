package io.kvorum.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.backup.TestBackup;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AuthStatusRequest;
import io.kvorum.proto.etcd.AuthStatusResponse;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.kv.RangeConverter;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A source that sends what a script says, and otherwise agrees with the standby. It responds on
/// the caller's thread.
///
/// A script is a sequence of `kind 1 B | length 1 B | message`. Its revisions from 1 to 127 count
/// from the standby's, so that one store can follow many sources.
final class ScriptedSource {
  /// The revision at which the snapshot is compacted.
  static final long COMPACTED = 3;

  private final MvccStore store;
  private final long offset;
  private final TestBackup snapshot = new TestBackup(1024);
  private final Map<Kind, Deque<ByteString>> responses = new EnumMap<>(Kind.class);
  private Consumer<MessageLite> watch = _ -> {};
  private boolean isWatched;
  private long lastMain;
  private int nextSub;

  /// The rows of the snapshot, and then the responses to each method.
  enum Kind {
    PUT_ROW,
    DELETE_ROW,
    LEASE_ROW,
    USER_ROW,
    ROLE_ROW,
    WATCH,
    RANGE,
    LEASES,
    TIME_TO_LIVE,
    AUTH_STATUS,
    ALARMS,
    MEMBERS,
    SNAPSHOT
  }

  /// Builds a script.
  static final class Script {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    Script add(Kind kind, MessageLite.Builder message) {
      return add(kind, message.build().toByteArray());
    }

    Script add(Kind kind, byte[] message) {
      bytes.write(List.of(Kind.values()).indexOf(kind));
      bytes.write(message.length);
      bytes.writeBytes(message);
      return this;
    }

    byte[] bytes() {
      return bytes.toByteArray();
    }
  }

  /// @param store the standby's
  ScriptedSource(MvccStore store, byte[] script) throws InvalidProtocolBufferException {
    this.store = store;
    this.offset = store.currentRevision();
    snapshot.compacted(offset + COMPACTED);
    for (int at = 0; at + 2 <= script.length; ) {
      Kind kind = Kind.values()[Byte.toUnsignedInt(script[at]) % Kind.values().length];
      int length = Math.min(Byte.toUnsignedInt(script[at + 1]), script.length - at - 2);
      add(kind, ByteString.copyFrom(script, at + 2, length));
      at += 2 + length;
    }
  }

  private void add(Kind kind, ByteString message) throws InvalidProtocolBufferException {
    String rowKey = "row" + message.hashCode();
    switch (kind) {
      case PUT_ROW, DELETE_ROW -> {
        KeyValue kv = shift(KeyValue.parseFrom(message));
        nextSub = kv.getModRevision() == lastMain ? nextSub : 0;
        lastMain = kv.getModRevision();
        snapshot.change(lastMain, nextSub++, kind == Kind.DELETE_ROW, kv);
      }
      case LEASE_ROW -> snapshot.put("lease", rowKey, message.toByteArray());
      case USER_ROW -> snapshot.put("authUsers", rowKey, message.toByteArray());
      case ROLE_ROW -> snapshot.put("authRoles", rowKey, message.toByteArray());
      case WATCH -> {
        WatchResponse.Builder response = WatchResponse.parseFrom(message).toBuilder();
        response.getEventsBuilderList().forEach(event -> event.setKv(shift(event.getKv())));
        queue(kind).add(response.build().toByteString());
      }
      case RANGE, LEASES, TIME_TO_LIVE, AUTH_STATUS, ALARMS, MEMBERS, SNAPSHOT ->
          queue(kind).add(message);
    }
  }

  private Deque<ByteString> queue(Kind kind) {
    return responses.computeIfAbsent(kind, _ -> new ArrayDeque<>());
  }

  private KeyValue shift(KeyValue kv) {
    return kv.toBuilder()
        .setCreateRevision(shift(kv.getCreateRevision()))
        .setModRevision(shift(kv.getModRevision()))
        .build();
  }

  private long shift(long revision) {
    return 0 < revision && revision < 128 ? offset + revision : revision;
  }

  /// Sends the watch's next response, which is empty once the script has none left.
  void advanceWatch() {
    if (isWatched) {
      watch.accept(next(Kind.WATCH, WatchResponse.newBuilder()));
    }
  }

  /// Returns the usual response, overwritten with the fields of the script's next one.
  private MessageLite next(Kind kind, MessageLite.Builder usual) {
    MessageLite fallback = usual.build();
    try {
      return queue(kind).isEmpty() ? fallback : usual.mergeFrom(queue(kind).remove()).build();
    } catch (InvalidProtocolBufferException _) {
      return fallback;
    }
  }

  private MessageLite respond(Object request) {
    var header = ResponseHeader.newBuilder().setClusterId(7).setRevision(store.currentRevision());
    return switch (request) {
      case RangeRequest range -> next(Kind.RANGE, read(range).setHeader(header));
      case LeaseLeasesRequest _ -> next(Kind.LEASES, LeaseLeasesResponse.newBuilder());
      case LeaseTimeToLiveRequest ttl when ttl.getID() == 0 && !isWatched ->
          LeaseTimeToLiveResponse.getDefaultInstance();
      case LeaseTimeToLiveRequest _ ->
          next(Kind.TIME_TO_LIVE, LeaseTimeToLiveResponse.newBuilder().setGrantedTTL(60));
      case AuthStatusRequest _ -> next(Kind.AUTH_STATUS, AuthStatusResponse.newBuilder());
      case AlarmRequest _ -> next(Kind.ALARMS, AlarmResponse.newBuilder().setHeader(header));
      case MemberListRequest _ -> {
        var members = MemberListResponse.newBuilder().setHeader(header);
        members.addMembersBuilder().setID(1);
        yield next(Kind.MEMBERS, members);
      }
      case SnapshotRequest _ ->
          next(
              Kind.SNAPSHOT,
              SnapshotResponse.newBuilder()
                  .setBlob(UnsafeByteOperations.unsafeWrap(snapshot.bytes())));
      default -> throw new AssertionError("unexpected request " + request);
    };
  }

  private RangeResponse.Builder read(RangeRequest request) {
    if (request.getCountOnly()) {
      return RangeResponse.newBuilder();
    }
    try (ReadTxn txn = store.read()) {
      var range = KeyRange.of(request.getKey(), request.getRangeEnd());
      return RangeConverter.toResponse(txn.range(RangeQuery.all(range), 0));
    }
  }

  <ReqT, RespT> ClientCall<ReqT, RespT> newCall(MethodDescriptor<ReqT, RespT> method) {
    return new ClientCall<>() {
      private Listener<RespT> listener = new Listener<>() {};

      @Override
      public void start(Listener<RespT> started, Metadata headers) {
        listener = started;
      }

      @Override
      public void sendMessage(ReqT request) {
        if (request instanceof WatchRequest opened) {
          // The watch that accompanies a copy names no revision, and stays silent.
          if (opened.getCreateRequest().getStartRevision() > 0) {
            watch = this::send;
            isWatched = true;
          }
          send(WatchResponse.newBuilder().setCreated(true).build());
        } else {
          send(respond(request));
          listener.onClose(Status.OK, new Metadata());
        }
      }

      private void send(MessageLite response) {
        listener.onMessage(method.parseResponse(response.toByteString().newInput()));
      }

      @Override
      public void cancel(@Nullable String message, @Nullable Throwable cause) {
        listener.onClose(Status.CANCELLED, new Metadata());
        listener = new Listener<>() {};
      }

      @Override
      public void request(int messages) {}

      @Override
      public void halfClose() {}
    };
  }
}
