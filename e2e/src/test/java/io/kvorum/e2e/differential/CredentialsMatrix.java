package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.lock.LockGrpc;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Calls every RPC of one server with every kind of credentials, under every alarm.
final class CredentialsMatrix {
  private static final List<MethodDescriptor<?, ?>> METHODS =
      Stream.of(
              KVGrpc.getServiceDescriptor(),
              WatchGrpc.getServiceDescriptor(),
              LeaseGrpc.getServiceDescriptor(),
              ClusterGrpc.getServiceDescriptor(),
              MaintenanceGrpc.getServiceDescriptor(),
              AuthGrpc.getServiceDescriptor(),
              LockGrpc.getServiceDescriptor(),
              ElectionGrpc.getServiceDescriptor())
          .<MethodDescriptor<?, ?>>flatMap(service -> service.getMethods().stream())
          .toList();

  /// Each line has a method and a request. None changes what a later caller may do.
  ///
  /// `%d` is the round. etcd derives a member's ID from its URLs and the current second, so the
  /// error for a repeated `MemberAdd` would depend on the time.
  private static final List<String> CALLS =
      """
      Range
      Range key:'k'
      Range key:'k' serializable:true
      Range key:'k' revision:9999
      RangeStream key:'k'
      Put
      Put key:'k'
      Put key:'k' lease:99
      DeleteRange
      DeleteRange key:'k'
      Txn
      Txn success{request_range{key:'k'}}
      Txn success{request_put{key:'k'}}
      Txn failure{request_put{key:'k'}}
      Txn success{request_delete_range{key:'k'}}
      Compact revision:9999
      Watch create_request{key:'k'}
      LeaseGrant TTL:999
      LeaseGrant ID:7 TTL:999
      LeaseGrant TTL:99999999999
      LeaseRevoke ID:99
      LeaseKeepAlive ID:7
      LeaseKeepAlive ID:99
      LeaseTimeToLive ID:7
      LeaseTimeToLive ID:7 keys:true
      LeaseTimeToLive ID:99 keys:true
      LeaseLeases
      MemberList
      MemberList linearizable:true
      MemberAdd peerURLs:'http://127.0.0.1:1' peerURLs:'http://127.0.1.%d:1' isLearner:true
      MemberRemove ID:99
      MemberUpdate ID:99 peerURLs:'http://127.0.0.1:2'
      MemberPromote ID:99
      Alarm
      Alarm action:DEACTIVATE alarm:NOSPACE memberID:99
      Status
      Defragment
      Hash
      HashKV
      HashKV revision:9999
      Snapshot
      MoveLeader targetID:99
      Downgrade version:'x'
      AuthStatus
      AuthEnable
      Authenticate name:'guest' password:'p'
      Authenticate name:'guest' password:'wrong'
      UserAdd
      UserAdd name:'guest' password:'p'
      UserGet name:'guest'
      UserGet name:'x'
      UserList
      UserDelete name:'root'
      UserChangePassword name:'x' password:'p'
      UserGrantRole user:'guest' role:'x'
      UserRevokeRole name:'guest' role:'x'
      RoleAdd
      RoleGet role:'writer'
      RoleList
      RoleDelete role:'x'
      RoleGrantPermission name:'x' perm{key:'k'}
      RoleRevokePermission role:'x' key:'k'
      Lock name:'lock' lease:7
      Lock name:'lock' lease:99
      Unlock key:'lock/7'
      Campaign name:'election' lease:7
      Proclaim
      Proclaim leader{name:'election' key:'election/8' rev:1 lease:7}
      Leader name:'election'
      Observe name:'election'
      Resign
      Resign leader{name:'election' key:'election/8' rev:1 lease:7}
      AuthDisable
      """
          .lines()
          .toList();

  private final Channel channel;

  CredentialsMatrix(Channel channel) {
    this.channel = channel;
  }

  Outcomes run() throws IOException {
    assertThat(CALLS.stream().map(CredentialsMatrix::method).toList()).containsAll(METHODS);
    for (String user : List.of("root", "writer", "guest")) {
      call("", "UserAdd name:'%s' password:'p'".formatted(user));
      call("", "RoleAdd name:'%s'".formatted(user));
      call("", "UserGrantRole user:'%1$s' role:'%1$s'".formatted(user));
    }
    call("", "RoleGrantPermission name:'writer' perm{permType:READWRITE key:'a' range_end:'z'}");
    call("", "LeaseGrant ID:7 TTL:999");
    call("", "Campaign name:'election' lease:7");
    Outcomes outcomes = new Outcomes();
    int round = 0;
    for (String alarm : List.of("NONE", "NOSPACE", "CORRUPT")) {
      call("", "Alarm action:ACTIVATE memberID:5 alarm:" + alarm);
      call("", "AuthEnable");
      // The last call of root disables auth again.
      for (String caller : List.of("anonymous", "forger", "guest", "writer", "root")) {
        String token = token(caller);
        round++;
        for (String line : CALLS) {
          outcomes.put(alarm + " " + caller + " " + line, outcome(token, line.formatted(round)));
        }
      }
      call("", "Alarm action:DEACTIVATE memberID:5 alarm:" + alarm);
    }
    return outcomes;
  }

  private String token(String caller) throws IOException {
    return switch (caller) {
      case "anonymous" -> "";
      case "forger" -> "forged.1";
      default ->
          ((AuthenticateResponse) call("", "Authenticate name:'%s' password:'p'".formatted(caller)))
              .getToken();
    };
  }

  private String outcome(String token, String line) throws IOException {
    try {
      return call(token, line) instanceof WatchResponse watch
          ? "OK " + watch.getCancelReason()
          : "OK";
    } catch (CompletionException e) {
      Status status = Status.fromThrowable(e);
      if (line.startsWith("Observe")) {
        return "ended without a leader"; // etcd hides the error (docs/reference/etcd.md)
      }
      return status.getCode() + ": " + status.getDescription();
    }
  }

  private static MethodDescriptor<?, ?> method(String line) {
    return METHODS.stream()
        .filter(method -> (line + " ").startsWith(method.getBareMethodName() + " "))
        .findFirst()
        .orElseThrow();
  }

  @CanIgnoreReturnValue
  private Object call(String token, String line) throws IOException {
    return firstResponse(method(line), token, line.replaceFirst("\\w+", ""));
  }

  private <ReqT, RespT> RespT firstResponse(
      MethodDescriptor<ReqT, RespT> method, String token, String text) throws IOException {
    Message.Builder request =
        ((Message) method.parseRequest(InputStream.nullInputStream())).toBuilder();
    TextFormat.merge(text, request);
    Metadata headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    }
    CompletableFuture<RespT> response = new CompletableFuture<>();
    ClientCall<ReqT, RespT> call =
        channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(RespT message) {
            response.complete(message);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            response.completeExceptionally(status.asException());
          }
        },
        headers);
    call.request(1);
    call.sendMessage(method.parseRequest(request.build().toByteString().newInput()));
    if (method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
    RespT first = response.join();
    if (!method.getType().serverSendsOneMessage()) {
      call.cancel("only the first response is compared", null);
    }
    return first;
  }
}
