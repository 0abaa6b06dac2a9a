package io.kvorum.server.pipeline;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.RequestMarshaller.Decoded;
import io.kvorum.server.rpc.RpcTable;
import java.util.Optional;
import java.util.function.Supplier;

/// Admits a call, and starts its handler. The call is attributed to its user, and rejected if that
/// client exceeds its share of memory or connections.
///
/// The method's `MethodAuthPolicy` is enforced in both directions: unauthorized requests do not
/// reach the handler, and unauthorized responses do not reach the client.
record CallAdmission<ReqT, RespT>(
    MethodDescriptor<ReqT, RespT> method,
    ServerCallHandler<ReqT, RespT> handler,
    RpcTable.Row row,
    AccessControl access)
    implements ServerCallHandler<Decoded<ReqT>, RespT> {

  @Override
  public ServerCall.Listener<Decoded<ReqT>> startCall(
      ServerCall<Decoded<ReqT>, RespT> call, Metadata headers) {
    CallAccount account = CallAccount.current();
    access.attributeToUser(account);
    if (row.is(RpcTable.Trait.APPLICATION) && !account.connection().tryEstablish()) {
      return CallValidationInterceptor.reject(call, GrpcErrors.TOO_MANY_CONNECTIONS);
    }
    // The transport has already charged for the call, so this only checks the client's share.
    if (!row.is(RpcTable.Trait.CRITICAL) && !account.tryCharge(0)) {
      return CallValidationInterceptor.reject(call, GrpcErrors.TOO_MANY_REQUESTS);
    }
    AbortableCall<ReqT, RespT> abortable =
        new AbortableCall<>(call, method, authorizationCheck(row.auth().responseAccess()));
    AdmittedCallListener<ReqT, RespT> listener =
        new AdmittedCallListener<>(
            abortable,
            handler.startCall(abortable, headers),
            authorizationCheck(row.auth().requestAccess()),
            account);
    listener.enforceLimits(row.is(RpcTable.Trait.LONG_LIVED));
    return listener;
  }

  /// Returns a reusable authorization check for the current call. The client's token is allowed to
  /// expire during a server stream, such as a backup.
  private Supplier<Optional<Status>> authorizationCheck(RequiredAccess requiredAccess) {
    if (requiredAccess.equals(RequiredAccess.NONE)) {
      return Optional::empty;
    }
    ClientCredentials current = ClientCredentials.current();
    boolean isStreaming = method.getType() == MethodDescriptor.MethodType.SERVER_STREAMING;
    ClientCredentials clientCredentials =
        isStreaming ? access.longLivedCredentials(current) : current;
    return () -> access.authorize(clientCredentials, requiredAccess).map(GrpcErrors::toStatus);
  }
}
