package io.kvorum.e2e.badinput;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.e2e.badinput.RawHttp2.FrameType;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.raft.proto.AppendRequest;
import io.kvorum.raft.proto.Configuration;
import io.kvorum.raft.proto.Entry;
import io.kvorum.raft.proto.EntryId;
import io.kvorum.raft.proto.Envelope;
import io.kvorum.raft.proto.Fragment;
import io.kvorum.raft.proto.Handshake;
import io.kvorum.raft.proto.Ping;
import io.kvorum.raft.proto.SnapshotBegin;
import io.kvorum.raft.proto.SnapshotFrame;
import io.kvorum.raft.proto.SnapshotOffer;
import io.kvorum.replica.proto.peer.CallRequest;
import io.kvorum.replica.proto.peer.PeerKeepAliveRequest;
import io.kvorum.replica.proto.peer.PeerMessage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/// The bytes a well-behaved client sends on a new connection.
///
/// @param preamble the bytes sent first, if the client waits for a response before sending the rest
record Recording(ByteString preamble, ByteString rest) {
  private static final String HOST = " HTTP/1.1\r\nhost: localhost\r\n";
  private static final String WEB_SOCKET =
      "connection: Upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13"
          + "\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
  private static final long UNKNOWN_MEMBER_ID = 0xbad;
  private static final ByteString KEY = ByteString.copyFromUtf8("fuzzed");

  /// The HTTP/2 client connection preface.
  private static final ByteString HTTP_2 =
      concat(
          RawHttp2.PREFACE,
          RawHttp2.frame(FrameType.SETTINGS, 0, 0, HexFormat.of().parseHex("00040000ffff")),
          RawHttp2.frame(FrameType.WINDOW_UPDATE, 0, 0, new byte[] {0, 0, 1, 0}),
          RawHttp2.frame(FrameType.PING, 0, 0, new byte[8]));

  private static Recording of(ByteString payload) {
    return new Recording(ByteString.EMPTY, payload);
  }

  private static ByteString concat(byte[]... parts) {
    return ByteString.copyFrom(Stream.of(parts).map(ByteString::copyFrom).toList());
  }

  /// HTTP/1, HTTP/2 and gRPC.
  static List<Recording> ofClients() {
    return List.of(
        http1("GET /health" + HOST + "accept: */*\r\n\r\n"),
        http1("POST /version" + HOST + "content-length: 5\r\n\r\nhello"),
        http1(
            "POST /version"
                + HOST
                + "transfer-encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n"
                + "GET /version"
                + HOST
                + "\r\n"),
        http2(
            // GET http://www.example.com/ using every kind of header compression (RFC 7541 §C.4.1)
            RawHttp2.frame(
                FrameType.HEADERS,
                RawHttp2.END_HEADERS | RawHttp2.END_STREAM,
                1,
                HexFormat.of().parseHex("828684418cf1e3c2e5f23a6ba0ab90f4ff"))),
        call("KV/Range", RangeRequest.newBuilder().setKey(KEY).build()),
        call("KV/Put", PutRequest.newBuilder().setKey(KEY).setValue(KEY).build()),
        call(
            "Watch/Watch",
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                .build()));
  }

  /// JSON gateway requests, with every header the gateway reads.
  static List<Recording> ofJsonRequests() {
    String headers =
        HOST
            + "authorization: Bearer token.7\r\n"
            + "grpc-metadata-hasleader: true\r\n"
            + "grpc-timeout: 50m\r\n";
    return List.of(
        http1("POST /v3/kv/range" + headers + "content-length: 18\r\n\r\n{\"key\":\"ZnV6eg==\"}"),
        http1(
            "POST /v3/watch"
                + headers
                + "transfer-encoding: chunked\r\n\r\n"
                + "14\r\n{\"create_request\":{}\r\n1\r\n}\r\n0\r\n\r\n"),
        http1(
            "GET /v3/lease/keepalive"
                + headers
                + WEB_SOCKET
                + "sec-websocket-protocol: Bearer, token.7\r\n\r\n"));
  }

  /// WebSocket calls, with both single-frame and fragmented messages.
  static List<Recording> ofWebSockets() {
    String ping = webSocketFrame(0x89, "?");
    String close = webSocketFrame(0x88, "\u0003\u00e8"); // 1000
    return List.of(
        webSocket(
            "watch",
            webSocketFrame(0x81, "{\"create_request\":{\"key\":\"ZnV6eg==\"}}")
                + ping
                + webSocketFrame(0x81, "{\"progress_request\":{}}")),
        webSocket(
            "lease/keepalive",
            webSocketFrame(0x01, "{\"ID\"") + ping + webSocketFrame(0x80, ":7}") + close),
        webSocket("kv/range", webSocketFrame(0x82, "{\"key\":\"ZnV6eg==\"}") + close));
  }

  private static Recording webSocket(String path, String frames) {
    return new Recording(
        ByteString.copyFrom("GET /v3/" + path + HOST + WEB_SOCKET + "\r\n", US_ASCII),
        ByteString.copyFrom(frames, ISO_8859_1));
  }

  /// Returns a client frame (RFC 6455 §5.2). The mask is zero, so the payload stays readable.
  ///
  /// @param kind the first byte
  private static String webSocketFrame(int kind, String text) {
    return (char) kind + "" + (char) (0x80 | text.length()) + "\0\0\0\0" + text;
  }

  private static Recording http1(String request) {
    return of(ByteString.copyFrom(request, US_ASCII));
  }

  private static Recording http2(byte[]... request) {
    return of(HTTP_2.concat(concat(request)));
  }

  private static Recording call(String method, MessageLite request) {
    int length = request.getSerializedSize();
    return http2(
        RawHttp2.frame(
            FrameType.HEADERS,
            RawHttp2.END_HEADERS,
            1,
            RawHttp2.grpcHeaders("etcdserverpb." + method)),
        RawHttp2.frame(
            FrameType.DATA,
            RawHttp2.END_STREAM,
            1,
            ByteBuffer.allocate(5 + length)
                .put((byte) 0)
                .putInt(length)
                .put(request.toByteArray())
                .array()));
  }

  /// Peer protocol messages and requests to the peer HTTP endpoints.
  ///
  /// @param receiver the ID of the receiving member
  static List<Recording> ofPeers(long cluster, long receiver) {
    Handshake.Builder handshake =
        Handshake.newBuilder()
            .setProtocolVersion(5)
            .setClusterId(cluster)
            .setMemberId(UNKNOWN_MEMBER_ID)
            .setStoreUuid(ByteString.copyFromUtf8("16 bytes of uuid"))
            .setBootEpoch(1);
    ByteString handshakeFrame = frames(handshake.build());
    // The receiver remembers each peer's handshake and rejects a peer whose identity changes.
    ByteString handshakeToMutate =
        frames(handshake.clone().setMemberId(UNKNOWN_MEMBER_ID + 1).build());
    ByteString snapshotHandshake = frames(handshake.setPurpose(Handshake.Purpose.SNAPSHOT).build());
    return List.of(
        http1("GET /members" + HOST + "\r\n"),
        of(handshakeToMutate),
        new Recording(handshakeFrame, messages(receiver)),
        new Recording(snapshotHandshake, frames(snapshot())));
  }

  /// Raft trusts any well-formed message, so this one is addressed to another member. It is parsed
  /// but has no effect.
  private static ByteString messages(long receiver) {
    ByteString serverMessage =
        PeerMessage.newBuilder()
            .addRequests(CallRequest.newBuilder().setRequestId(1).setMethod("StateHashes"))
            .addRequests(
                CallRequest.newBuilder()
                    .setRequestId(2)
                    .setMethod("KeepAlive")
                    .setPayload(
                        PeerKeepAliveRequest.newBuilder().setLeaseId(7).build().toByteString()))
            .build()
            .toByteString();
    Envelope.Builder envelope = Envelope.newBuilder().setFrom(UNKNOWN_MEMBER_ID).setTo(receiver);
    return frames(
        envelope.setPing(Ping.newBuilder().setNumber(1)).build(),
        envelope.setServerMessage(serverMessage).build(),
        envelope
            .setFragment(Fragment.newBuilder().setTotalBytes(1 << 20).setContent(serverMessage))
            .build(),
        envelope
            .setTo(UNKNOWN_MEMBER_ID)
            .setTerm(3)
            .setAppendRequest(
                AppendRequest.newBuilder()
                    .addEntries(Entry.newBuilder().setTerm(3).setPayload(serverMessage)))
            .build());
  }

  /// A snapshot that the member rejects because it does not match its configuration.
  private static SnapshotFrame snapshot() {
    SnapshotOffer offer =
        SnapshotOffer.newBuilder()
            .setLastIncluded(EntryId.newBuilder().setTerm(3).setIndex(17))
            .setConfiguration(Configuration.newBuilder().addVoters(UNKNOWN_MEMBER_ID))
            .build();
    return SnapshotFrame.newBuilder()
        .setBegin(
            SnapshotBegin.newBuilder()
                .setFormatVersion(1)
                .setOffer(
                    Envelope.newBuilder()
                        .setFrom(UNKNOWN_MEMBER_ID)
                        .setTo(UNKNOWN_MEMBER_ID)
                        .setTerm(3)
                        .setSnapshotOffer(offer))
                .setBootEpoch(1)
                .setNumber(1)
                .addFiles(SnapshotBegin.File.newBuilder().setName("keys").setSizeBytes(100)))
        .build();
  }

  private static ByteString frames(MessageLite... messages) {
    ByteString frames = ByteString.EMPTY;
    for (MessageLite message : messages) {
      ByteBuffer length = ByteBuffer.allocate(Integer.BYTES).putInt(message.getSerializedSize());
      frames = frames.concat(ByteString.copyFrom(length.flip())).concat(message.toByteString());
    }
    return frames;
  }

  /// Makes a request over TLS and returns all encrypted bytes the client sent. Replaying them fails
  /// in the second half of the handshake.
  ///
  /// @param version the JDK protocol name: `TLSv1.2` or `TLSv1.3`
  static Recording ofTls(int port, SSLContext client, String version) throws IOException {
    ByteArrayOutputStream sent = new ByteArrayOutputStream();
    try (Socket connection =
            new Socket(InetAddress.getLoopbackAddress(), port) {
              @Override
              public OutputStream getOutputStream() throws IOException {
                return tee(super.getOutputStream(), sent);
              }
            };
        SSLSocket socket =
            (SSLSocket)
                client.getSocketFactory().createSocket(connection, "127.0.0.1", port, true)) {
      socket.setEnabledProtocols(new String[] {version});
      socket.getOutputStream().write(("GET /version" + HOST + "\r\n").getBytes(US_ASCII));
      if (socket.getInputStream().read() < 0) {
        throw new IOException("no response over " + version);
      }
    }
    return of(ByteString.copyFrom(sent.toByteArray()));
  }

  private static OutputStream tee(OutputStream out, OutputStream copy) {
    return new OutputStream() {
      @Override
      public void write(int next) throws IOException {
        write(new byte[] {(byte) next});
      }

      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        out.write(bytes, from, length);
        copy.write(bytes, from, length);
      }
    };
  }
}
