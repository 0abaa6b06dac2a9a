package io.kvorum.e2e.scaling;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Metadata;
import io.kvorum.e2e.badinput.RawHttp2.FrameType;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCancelRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.server.pipeline.SampleRequests;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/// Generates what the attacker sends. The requests derive from the API's descriptors, so a new
/// method or field is covered without a change here.
final class Probes {
  /// These wait for a lock that is never released, or for a change of the leader.
  private static final Set<String> BLOCKING_METHODS = Set.of("Lock", "Campaign", "Observe");

  /// The methods that gRPC's library implements. It has no samples for them.
  private static final List<String> BUILT_IN_METHODS =
      List.of(
          "grpc.health.v1.Health/Check",
          "grpc.health.v1.Health/Watch",
          "grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
          "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo");

  private Probes() {}

  /// Something that the attacker sends.
  record Probe(String name, Action action) {}

  interface Action {
    /// Sends the probe, and waits until the member has processed it.
    ///
    /// @param size ignored by a probe that is always the same
    void run(Target target, int size) throws IOException;
  }

  /// Returns small requests of every type, each with each of its fields.
  static List<Probe> requests() {
    List<Probe> probes = new ArrayList<>();
    for (MethodDescriptor method : SampleRequests.METHODS) {
      for (Message request : SampleRequests.of(method.getInputType())) {
        probes.add(
            new Probe(describe(method, request), (target, _) -> call(target, method, request)));
      }
    }
    for (String method : BUILT_IN_METHODS) {
      probes.add(
          new Probe(method, (target, _) -> stream(target, method, StatusRequest.newBuilder())));
    }
    var put = PutRequest.newBuilder().setKey(copyFromUtf8("a")).setLease(Target.WRITABLE_LEASE);
    probes.add(
        new Probe(
            "Put with a lease whose keys are writable",
            (target, _) -> target.attacker().call(KVGrpc.getPutMethod(), put)));
    var compare = Compare.newBuilder().setKey(copyFromUtf8("a")).setRangeEnd(copyFromUtf8("z"));
    var nested =
        TxnRequest.newBuilder()
            .addCompare(compare.setResult(Compare.CompareResult.GREATER))
            .addSuccess(RequestOp.newBuilder().setRequestTxn(TxnRequest.getDefaultInstance()));
    probes.add(
        new Probe(
            "Txn that compares all keys, and has a nested one without writes",
            (target, _) -> target.attacker().call(KVGrpc.getTxnMethod(), nested)));
    var large = RangeRequest.newBuilder().setKey(Target.LARGE_KEY);
    probes.add(
        new Probe(
            "Range whose response fills the send buffer many times",
            (target, _) -> target.attacker().call(KVGrpc.getRangeMethod(), large)));
    return probes;
  }

  /// Returns every type of message on the watch stream that has the attacker's watchers.
  static List<Probe> watchMessages() {
    List<Probe> probes = new ArrayList<>();
    for (Message request : SampleRequests.of(WatchRequest.getDescriptor())) {
      probes.add(
          new Probe(
              "message " + TextFormat.printer().emittingSingleLine(true).printToString(request),
              (target, _) -> {
                target.watchStream().send(request.toBuilder());
                cancelCreated(target, target.drainWatchStream());
              }));
    }
    probes.add(new Probe("a watcher that catches up", (target, _) -> watchLastPut(target)));
    return probes;
  }

  private static void watchLastPut(Target target) {
    var put = PutRequest.newBuilder().setKey(copyFromUtf8("a-past"));
    long revision = target.root().call(KVGrpc.getPutMethod(), put).getHeader().getRevision();
    target.root().flush();
    var watcher = WatchCreateRequest.newBuilder().setKey(put.getKey()).setStartRevision(revision);
    target.watchStream().send(WatchRequest.newBuilder().setCreateRequest(watcher));
    cancelCreated(
        target,
        Target.readUntil(
            target.watchStream(),
            response -> response.getEventsCount() > 0 || response.getCanceled()));
  }

  private static void cancelCreated(Target target, List<WatchResponse> responses) {
    for (WatchResponse response : responses) {
      if (response.getCreated() && !response.getCanceled()) {
        var cancel = WatchCancelRequest.newBuilder().setWatchId(response.getWatchId());
        target.watchStream().send(WatchRequest.newBuilder().setCancelRequest(cancel));
      }
    }
    target.drainWatchStream();
  }

  /// Returns input that grows with the size: the sample requests with that many elements in their
  /// repeated fields, and as many headers, JSON fields, and frames.
  static List<Probe> largeInputs() {
    List<Probe> probes = new ArrayList<>();
    for (MethodDescriptor method : SampleRequests.METHODS) {
      for (Message request : SampleRequests.of(method.getInputType())) {
        if (!repeat(request, 2).equals(request)) {
          probes.add(
              new Probe(
                  "repeated elements in " + describe(method, request),
                  (target, size) -> call(target, method, repeat(request, size))));
        }
      }
    }
    probes.add(new Probe("watchers that each start earlier", Probes::watchBackward));
    probes.add(new Probe("gRPC headers", Probes::sendGrpcHeaders));
    probes.add(
        new Probe(
            "HTTP headers",
            (target, size) ->
                post(target, join(size, "", i -> "grpc-metadata-" + i + ": 1\r\n"), "{}")));
    probes.add(
        new Probe(
            "JSON fields",
            (target, size) ->
                post(
                    target,
                    "",
                    "{" + join(size, ",", i -> quote(Collisions.string(i)) + ":1") + "}")));
    probes.add(
        new Probe(
            "JSON elements",
            (target, size) ->
                post(
                    target,
                    "",
                    "{\"compare\":[" + join(size, ",", _ -> "{\"key\":\"YQ==\"}") + "]}")));
    probes.add(frames(FrameType.SETTINGS, i -> buffer(6).putShort((short) 4).putInt(1_000 + i)));
    probes.add(frames(FrameType.WINDOW_UPDATE, _ -> buffer(4).putInt(1)));
    probes.add(frames(FrameType.GOAWAY, _ -> buffer(8).putInt(0).putInt(0)));
    probes.add(frames(FrameType.PING, _ -> buffer(8)));
    probes.add(frames(FrameType.UNKNOWN, _ -> buffer(0)));
    return probes;
  }

  /// Gives the outermost repeated fields `count` elements, whose keys and names collide.
  private static Message repeat(Message message, int count) {
    Message.Builder result = message.toBuilder();
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (value instanceof List<?> elements) {
            result.clearField(field);
            for (int i = 0; i < count; i++) {
              result.addRepeatedField(field, vary(elements.getFirst(), i));
            }
          } else if (value instanceof Message nested) {
            result.setField(field, repeat(nested, count));
          }
        });
    return result.build();
  }

  private static Object vary(Object value, int index) {
    return switch (value) {
      case ByteString key -> key.concat(Collisions.key("-", index));
      case String name -> name + Collisions.string(index);
      case List<?> elements -> elements.stream().map(element -> vary(element, index)).toList();
      case Message message -> {
        Message.Builder result = message.toBuilder();
        for (FieldDescriptor field : message.getAllFields().keySet()) {
          result.setField(field, vary(message.getField(field), index));
        }
        yield result.build();
      }
      default -> value;
    };
  }

  private static void call(Target target, MethodDescriptor method, Message request) {
    String name = method.getService().getFullName() + "/" + method.getName();
    if (isWatchFromThePast(request)) {
      replay(target, request);
    } else if (method.isClientStreaming() || BLOCKING_METHODS.contains(method.getName())) {
      stream(target, name, request.toBuilder());
    } else {
      target.attacker().start(name, new Metadata()).sendLast(request.toBuilder()).awaitStatus();
    }
  }

  private static boolean isWatchFromThePast(Message request) {
    return request.getDescriptorForType() == WatchRequest.getDescriptor()
        && WatchRequest.newBuilder().mergeFrom(request).getCreateRequest().getStartRevision() > 0;
  }

  /// Reads a watch's whole history, and only then cancels the call. An earlier cancellation would
  /// race with the responses, and the client would not count those that it discards, although the
  /// member has done their work.
  private static void replay(Target target, Message request) {
    var put = PutRequest.newBuilder().setKey(copyFromUtf8("a-past"));
    long last = target.attacker().call(KVGrpc.getPutMethod(), put).getHeader().getRevision();
    Client.Call stream =
        target.attacker().start(WatchGrpc.getWatchMethod()).sendLast(request.toBuilder());
    Target.readUntil(
        stream,
        response ->
            response.getEventsList().stream().anyMatch(it -> it.getKv().getModRevision() == last));
    stream.cancel();
    target.attacker().flush();
  }

  /// Makes a call that might never end, and cancels it. Some take several steps, and each flush
  /// allows for one.
  private static void stream(Target target, String method, Message.Builder request) {
    Client.Call call = target.attacker().start(method, new Metadata()).sendLast(request);
    for (int step = 0; step < 3; step++) {
      target.attacker().flush();
    }
    call.cancel();
    target.attacker().flush();
  }

  private static void watchBackward(Target target, int size) {
    var put = PutRequest.newBuilder().setKey(copyFromUtf8("a"));
    target.attacker().callAll(KVGrpc.getPutMethod(), size, _ -> put);
    long last = target.attacker().call(KVGrpc.getPutMethod(), put).getHeader().getRevision();
    Client.Call stream = target.attacker().start(WatchGrpc.getWatchMethod());
    for (int i = 0; i < size; i++) {
      var watcher =
          WatchCreateRequest.newBuilder().setKey(copyFromUtf8("b")).setStartRevision(last - i);
      stream.send(WatchRequest.newBuilder().setCreateRequest(watcher));
    }
    Target.drain(stream);
    stream.cancel();
  }

  private static void sendGrpcHeaders(Target target, int size) {
    Metadata headers = new Metadata();
    // The headers must fit in 64 KiB, and each counts for 32 bytes more than its text.
    for (int i = 0; i < Math.min(size, 1_500); i++) {
      headers.put(Metadata.Key.of("h" + i, Metadata.ASCII_STRING_MARSHALLER), "1");
    }
    target
        .attacker()
        .start(KVGrpc.getTxnMethod().getFullMethodName(), headers)
        .sendLast(TxnRequest.newBuilder())
        .awaitOk();
  }

  /// Sends a transaction to the JSON gateway.
  private static void post(Target target, String headers, String json) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), target.attacker().port())) {
      String request =
          "POST /v3/kv/txn HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
              + "Authorization: %s\r\nContent-Length: %d\r\n%s\r\n%s"
                  .formatted(target.attacker().token(), json.length(), headers, json);
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      var _ = socket.getInputStream().read();
    }
  }

  /// Returns a probe that opens streams, and then sends as many frames that concern the whole
  /// connection.
  private static Probe frames(FrameType type, IntFunction<ByteBuffer> payload) {
    return new Probe(
        type + " frames",
        (target, size) -> {
          try (RawConnection connection = new RawConnection(target.attacker()).withStreams(size)) {
            for (int i = 0; i < size; i++) {
              connection.send(type, 0, 0, payload.apply(i).array());
            }
            connection.flush();
          }
          target.attacker().flush();
        });
  }

  private static ByteBuffer buffer(int bytes) {
    return ByteBuffer.allocate(bytes);
  }

  private static String join(int count, String separator, IntFunction<String> element) {
    return IntStream.range(0, count).mapToObj(element).collect(joining(separator));
  }

  private static String quote(String text) {
    return '"' + text + '"';
  }

  private static String describe(MethodDescriptor method, Message request) {
    return "%s { %s }"
        .formatted(
            method.getFullName(),
            TextFormat.printer().emittingSingleLine(true).printToString(request));
  }
}
