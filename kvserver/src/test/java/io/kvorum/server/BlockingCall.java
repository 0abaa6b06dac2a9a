package io.kvorum.server;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A call of any type, driven one message at a time. Closing it cancels the call.
public final class BlockingCall<ReqT, RespT> extends ClientCall.Listener<RespT>
    implements AutoCloseable {
  private final ClientCall<ReqT, RespT> call;
  private final boolean sendsOneMessage;
  private final BlockingQueue<Optional<RespT>> responses = new LinkedBlockingQueue<>();
  private volatile Status closeStatus = Status.OK;

  public BlockingCall(Channel channel, MethodDescriptor<ReqT, RespT> method, Metadata headers) {
    Metadata copy = new Metadata(); // the call mutates it
    copy.merge(headers);
    sendsOneMessage = method.getType().clientSendsOneMessage();
    call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(this, copy);
    call.request(Integer.MAX_VALUE); // no flow control
  }

  public void send(ReqT request) {
    call.sendMessage(request);
    if (sendsOneMessage) {
      call.halfClose();
    }
  }

  /// Waits for the next response. Returns empty if the server closed the call instead.
  public Optional<RespT> next() throws InterruptedException {
    return Objects.requireNonNull(responses.poll(60, TimeUnit.SECONDS), "no response");
  }

  /// Returns the status with which the server closed the call.
  public Status closeStatus() {
    return closeStatus;
  }

  @Override
  public void onMessage(RespT response) {
    responses.add(Optional.of(response));
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    closeStatus = status;
    responses.add(Optional.empty());
  }

  @Override
  public void close() {
    call.cancel("the test has seen enough", null);
  }
}
