package io.kvorum.e2e.hostile;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.e2e.badinput.RawHttp2.END_HEADERS;
import static io.kvorum.e2e.badinput.RawHttp2.END_STREAM;
import static io.kvorum.e2e.badinput.RawHttp2.frame;
import static io.kvorum.proto.etcd.KVGrpc.getPutMethod;
import static io.kvorum.proto.etcd.KVGrpc.getRangeMethod;
import static io.kvorum.proto.etcd.KVGrpc.getTxnMethod;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.StalledHandshakes;
import io.kvorum.e2e.badinput.RawHttp2;
import io.kvorum.e2e.badinput.RawHttp2.FrameType;
import io.kvorum.e2e.badinput.RawHttp2.Header;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.raft.proto.Handshake;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/// The catalog of hostile clients. Each runs with any [Testbed.User]'s token, or with none. Those
/// that write use a few small keys, so they cannot fill the storage quota.
enum Attack {
  // Requests that expand greatly when decoded.
  GZIP_BOMBS,
  UNKNOWN_GROUPS,
  EMPTY_TXN_OPS,

  // Requests and connections that are never finished.
  UNCLOSED_REQUESTS,
  INCOMPLETE_MESSAGES,
  IDLE_STREAMS,
  STREAMS_BEYOND_LIMIT,
  IDLE_CONNECTIONS,
  LARGE_HEADERS,
  INCOMPLETE_HEADERS,
  TLS_HANDSHAKES,

  // Expensive requests.
  LEASE_KEYS,
  LARGE_RANGES,
  SORTED_RANGES,
  CANCELED_RANGES,
  PUTS,
  READ_ONLY_COMPARES,
  WRITING_COMPARES,
  AUTHENTICATIONS,
  LARGE_WATCH_KEYS,
  MANY_WATCHES,
  PENDING_LOCKS,

  // Responses that are never read.
  UNREAD_LEASE_KEYS,
  UNREAD_RANGES,
  UNREAD_VALUES,
  UNREAD_KEEP_ALIVES,

  // The JSON gateway.
  JSON_INCOMPLETE,
  JSON_EXPANDING,
  JSON_UNREAD,
  WEBSOCKET_INCOMPLETE,
  WEBSOCKET_EXPANDING,

  // The peer port.
  PEER_GARBAGE,
  PEER_CONNECTIONS,
  PEER_INCOMPLETE_FRAMES;

  /// Just below the default maximum message size.
  private static final int LARGE_BYTES = 1_900_000;

  private static final int PEER_FRAME_BYTES = 16 << 20;

  /// Opens the attack's connections, and returns without waiting for them.
  void launch(Attacker attacker) throws IOException {
    Testbed.Member target = attacker.target();
    int port = target.clientPort();
    switch (this) {
      case GZIP_BOMBS -> attacker.flood(2, 4, unknownGroups().gzipped());
      case UNKNOWN_GROUPS -> attacker.flood(2, 4, unknownGroups());
      case EMPTY_TXN_OPS ->
          attacker.flood(4, 8, Flood.of(getTxnMethod(), repeat("\022\000", 1_000_000)).gzipped());
      case UNCLOSED_REQUESTS -> attacker.flood(6, 50, largeKey().streaming(1));
      case INCOMPLETE_MESSAGES -> attacker.flood(59, 1, largeKey().incomplete()); // 106 MiB
      case IDLE_STREAMS -> attacker.flood(40, 10_000, headersOnly());
      case STREAMS_BEYOND_LIMIT -> attacker.flood(2, 100_000, headersOnly().ignoringSettings());
      case IDLE_CONNECTIONS -> {
        attacker.send(1_000, port);
        attacker.send(2_000, port, http2Preface());
      }
      case LARGE_HEADERS -> attacker.flood(8, 500, headersOnly().withHeaders(padding(350)));
      case INCOMPLETE_HEADERS -> {
        byte[] block = RawHttp2.headers(padding(100));
        byte[] more = frame(FrameType.CONTINUATION, 0, 1, block);
        attacker.send(
            1_000, port, http2Preface(), frame(FrameType.HEADERS, 0, 1, block), more, more, more);
        attacker.send(500, port, bytes("GET /health HTTP/1.1\r\nX: " + "x".repeat(30_000)));
      }
      case TLS_HANDSHAKES ->
          attacker.send(1_000, target.tlsPort(), StalledHandshakes.clientHello());
      case LEASE_KEYS -> attacker.flood(4, 500, leaseKeys());
      case LARGE_RANGES -> attacker.flood(4, 16, Flood.of(getRangeMethod(), Dataset.allKeys()));
      case SORTED_RANGES -> attacker.flood(3, 100, sortedRange());
      case CANCELED_RANGES ->
          attacker.connect(4, port, canceledCalls(attacker, 1_000, sortedRange()));
      case PUTS -> attacker.flood(10, 500, Flood.of(getPutMethod(), smallPut()));
      case READ_ONLY_COMPARES -> attacker.flood(1, 8, Flood.of(getTxnMethod(), rangeCompares()));
      case WRITING_COMPARES -> {
        RequestOp.Builder put = RequestOp.newBuilder().setRequestPut(smallPut());
        attacker.flood(1, 1, Flood.of(getTxnMethod(), rangeCompares().addSuccess(put)));
      }
      case AUTHENTICATIONS -> attacker.flood(10, 100, authenticate(attacker));
      case LARGE_WATCH_KEYS -> attacker.flood(2, 4, watch(1 << 20).streaming(100));
      case MANY_WATCHES -> attacker.flood(2, 4, watch(8).streaming(100_000));
      case PENDING_LOCKS -> {
        LockRequest.Builder lock = LockRequest.newBuilder().setName(copyFromUtf8("hostile/lock"));
        attacker.flood(4, 500, Flood.of(LockGrpc.getLockMethod(), lock));
      }
      case UNREAD_LEASE_KEYS -> attacker.flood(4, 500, leaseKeys().unread());
      case UNREAD_RANGES ->
          attacker.flood(1, 5, Flood.of(getRangeMethod(), Dataset.allKeys()).unread());
      case UNREAD_VALUES -> {
        RangeRequest.Builder get = RangeRequest.newBuilder().setKey(Dataset.LARGE_VALUE_KEY);
        attacker.flood(4, 250, Flood.of(getRangeMethod(), get).unread());
      }
      case UNREAD_KEEP_ALIVES -> {
        attacker.flood(1, 10, keepAlive(Dataset.LEASE_ID).streaming(100_000).unread());
        attacker.flood(4, 250, keepAlive(Dataset.LEASE_ID + 1).streaming(100_000).unread());
      }
      case JSON_INCOMPLETE -> {
        byte[] body = unterminatedJson();
        attacker.send(200, port, post(attacker, "/v3/kv/range", body.length + 1), body);
      }
      case JSON_EXPANDING -> {
        byte[] body = emptyJsonOps();
        attacker.send(8, port, post(attacker, "/v3/kv/txn", body.length), body);
      }
      case JSON_UNREAD -> attacker.connect(200, port, unreadJsonValue(attacker));
      case WEBSOCKET_INCOMPLETE ->
          attacker.connect(200, port, webSocket(attacker, "/v3/watch", unterminatedJson(), 1));
      case WEBSOCKET_EXPANDING ->
          attacker.connect(8, port, webSocket(attacker, "/v3/kv/txn", emptyJsonOps(), 0));
      case PEER_GARBAGE -> {
        byte[] noise = new byte[1 << 16];
        new SplittableRandom(17).nextBytes(noise);
        attacker.send(100, target.peerPort(), noise);
        attacker.send(100, target.peerPort(), int32(512), noise);
      }
      case PEER_CONNECTIONS -> {
        attacker.send(500, target.peerPort());
        attacker.send(500, target.peerPort(), int32(1_024), new byte[1_023]);
        attacker.send(500, target.peerPort(), bytes("GET /members HTTP/1.1\r\n"));
      }
      case PEER_INCOMPLETE_FRAMES -> attacker.connect(32, target.peerPort(), unknownPeer(target));
    }
  }

  /// Nested groups with the unknown field number 15. Every two bytes decode to several objects.
  private static Flood unknownGroups() {
    String nested = "\173".repeat(100) + "\174".repeat(100);
    return Flood.of(getRangeMethod(), repeat(nested, LARGE_BYTES / nested.length()));
  }

  private static Flood largeKey() {
    return Flood.of(getRangeMethod(), RangeRequest.newBuilder().setKey(hostileKey(LARGE_BYTES)));
  }

  private static Flood headersOnly() {
    return Flood.of(getRangeMethod(), ByteString.EMPTY).streaming(0);
  }

  private static List<Header> padding(int count) {
    return Collections.nCopies(count, new Header("x-pad", "x".repeat(126)));
  }

  private static Flood leaseKeys() {
    return Flood.of(
        LeaseGrpc.getLeaseTimeToLiveMethod(),
        LeaseTimeToLiveRequest.newBuilder().setID(Dataset.LEASE_ID).setKeys(true));
  }

  private static Flood keepAlive(long lease) {
    return Flood.of(
        LeaseGrpc.getLeaseKeepAliveMethod(), LeaseKeepAliveRequest.newBuilder().setID(lease));
  }

  private static Flood sortedRange() {
    return Flood.of(
        getRangeMethod(),
        Dataset.allKeys()
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setLimit(10));
  }

  private static PutRequest.Builder smallPut() {
    return PutRequest.newBuilder().setKey(hostileKey(1)).setValue(repeat("v", 16));
  }

  /// 128 distinct compares that all succeed, so that each has to scan nearly all keys.
  private static TxnRequest.Builder rangeCompares() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 128; i++) {
      txn.addCompare(
          Compare.newBuilder()
              .setKey(Dataset.key(i))
              .setRangeEnd(Dataset.allKeys().getRangeEnd())
              .setTarget(Compare.CompareTarget.VERSION)
              .setResult(Compare.CompareResult.GREATER)
              .setVersion(0));
    }
    return txn;
  }

  /// An attacker without a token does not know the password either.
  private static Flood authenticate(Attacker attacker) {
    AuthenticateRequest.Builder authenticate =
        Testbed.User.AUTH_FLOODER.authenticateRequest().toBuilder();
    return Flood.of(
        AuthGrpc.getAuthenticateMethod(),
        attacker.token().isPresent() ? authenticate : authenticate.setPassword("wrong"));
  }

  private static Flood watch(int keyBytes) {
    return Flood.of(
        WatchGrpc.getWatchMethod(),
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(hostileKey(keyBytes))));
  }

  /// Resets each call right after its request, so that no limit on open streams applies.
  private static Attacker.Script canceledCalls(Attacker attacker, int count, Flood flood) {
    byte[] headerBlock = flood.headerBlock(attacker.token());
    ByteArrayOutputStream calls = new ByteArrayOutputStream();
    calls.writeBytes(http2Preface());
    for (int stream = 1; stream < 2 * count; stream += 2) {
      calls.writeBytes(frame(FrameType.HEADERS, END_HEADERS, stream, headerBlock));
      calls.writeBytes(frame(FrameType.DATA, END_STREAM, stream, flood.message));
      calls.writeBytes(frame(FrameType.RST_STREAM, 0, stream, int32(8))); // CANCEL
    }
    return (socket, progress) -> Attacker.sendAndHold(socket, progress, calls.toByteArray());
  }

  private static byte[] http2Preface() {
    ByteArrayOutputStream preface = new ByteArrayOutputStream();
    preface.writeBytes(RawHttp2.preface());
    preface.writeBytes(frame(FrameType.SETTINGS, 0, 0, new byte[0]));
    return preface.toByteArray();
  }

  private static byte[] unterminatedJson() {
    return bytes("{\"key\":\"" + "A".repeat(LARGE_BYTES));
  }

  private static byte[] emptyJsonOps() {
    return bytes("{\"success\":[" + "{},".repeat(300_000) + "{}]}\n");
  }

  private static byte[] post(Attacker attacker, String path, int contentLength) {
    return httpHead(
        attacker, "POST " + path, "Connection: close\r\nContent-Length: " + contentLength);
  }

  private static byte[] httpHead(Attacker attacker, String methodAndPath, String headers) {
    String token = attacker.token().map(value -> "Authorization: " + value + "\r\n").orElse("");
    return bytes(methodAndPath + " HTTP/1.1\r\nHost: localhost\r\n" + token + headers + "\r\n\r\n");
  }

  private static Attacker.Script unreadJsonValue(Attacker attacker) {
    String key = Base64.getEncoder().encodeToString(Dataset.LARGE_VALUE_KEY.toByteArray());
    byte[] body = bytes("{\"key\":\"" + key + "\"}");
    return (socket, progress) -> {
      socket.setReceiveBufferSize(4_096);
      socket.getOutputStream().write(post(attacker, "/v3/kv/range", body.length));
      socket.getOutputStream().write(body);
      progress.delivered();
      Thread.sleep(Long.MAX_VALUE);
    };
  }

  /// Upgrades the connection, and sends one text frame without its last `missingBytes`.
  private static Attacker.Script webSocket(
      Attacker attacker, String path, byte[] text, int missingBytes) {
    String headers =
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=="
            + attacker.token().map(t -> "\r\nSec-WebSocket-Protocol: Bearer, " + t).orElse("");
    // FIN and text, masked with a 64-bit length, the length, and a mask of zero (RFC 6455 §5.2).
    byte[] frameHeader =
        ByteBuffer.allocate(14)
            .putShort((short) 0x81ff)
            .putLong((long) text.length + missingBytes)
            .array();
    return (socket, progress) -> {
      socket.getOutputStream().write(httpHead(attacker, "GET " + path, headers));
      if (socket.getInputStream().read() >= 0) {
        Attacker.sendAndHold(socket, progress, frameHeader, text);
      }
    };
  }

  /// Handshakes as a new cluster member, then sends a maximum-size frame and never finishes it.
  private static Attacker.Script unknownPeer(Testbed.Member target) {
    AtomicInteger connections = new AtomicInteger();
    byte[] start = new byte[PEER_FRAME_BYTES - 1];
    return (socket, progress) -> {
      byte[] handshake =
          Handshake.newBuilder()
              .setProtocolVersion(5)
              .setClusterId(target.clusterId())
              .setMemberId(0xbad00L + connections.getAndIncrement() % 32)
              .setStoreUuid(repeat("u", 16))
              .setBootEpoch(1)
              .build()
              .toByteArray();
      socket.getOutputStream().write(int32(handshake.length));
      socket.getOutputStream().write(handshake);
      if (socket.getInputStream().read() >= 0) {
        Attacker.sendAndHold(socket, progress, int32(PEER_FRAME_BYTES), start);
      }
    };
  }

  private static ByteString hostileKey(int suffixBytes) {
    return copyFromUtf8("hostile/" + "k".repeat(suffixBytes));
  }

  private static ByteString repeat(String text, int count) {
    return ByteString.copyFrom(bytes(text.repeat(count)));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  private static byte[] int32(int value) {
    return ByteBuffer.allocate(4).putInt(value).array();
  }
}
