package io.kvorum.server.transport.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.peer.ServerStatus;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.net.PeerHttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The `/status` endpoint of the peer port. A server that is waiting to start, or that its peers
/// reject, has no connection for peer RPCs, so this is how they tell it from one that is down.
///
/// Like the other endpoints, it returns JSON: a single string that holds a [ServerStatus] in
/// Base64.
public final class StatusEndpoint {
  static final String PATH = "/status";

  private StatusEndpoint() {}

  static String encode(ServerStatus status) {
    return '"' + Base64.getEncoder().encodeToString(status.toByteArray()) + '"';
  }

  static List<ServerStatus.Rejection> toProto(Map<MemberId, String> rejections) {
    return rejections.entrySet().stream()
        .map(it ->
            ServerStatus.Rejection.newBuilder()
                .setMemberId(it.getKey().value())
                .setReason(it.getValue())
                .build())
        .toList();
  }

  /// Returns the first valid response from one of a member's peer URLs. Blocks.
  public static Optional<ServerStatus> fetch(List<String> urls, Duration timeout, TlsConfig tls) {
    return urls.stream()
        .flatMap(url -> PeerHttpResponse.get(url, PATH, timeout, tls).stream())
        .filter(response -> response.status() == 200)
        .flatMap(response -> decode(response.body()).stream())
        .findFirst();
  }

  private static Optional<ServerStatus> decode(String body) {
    try {
      return Optional.of(ServerStatus.parseFrom(Base64.getDecoder().decode(body.replace("\"", ""))))
          .filter(status -> !status.getState().isEmpty());
    } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
      return Optional.empty();
    }
  }
}
