package io.kvorum.server;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import io.kvorum.server.rpc.RpcTable;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// A channel that sends gRPC calls as JSON through a member's gateway: a POST for unary calls and a
/// WebSocket for streaming calls. Transparent to stubs.
public final class JsonChannel extends Channel implements AutoCloseable {
  private final RpcTable rpcs;
  private final HttpClient client;
  private final String address;
  private final String schemeSuffix;

  /// @param address host and port
  /// @param schemeSuffix `s` if the port is encrypted, otherwise empty
  public JsonChannel(RpcTable rpcs, HttpClient client, String address, String schemeSuffix) {
    this.rpcs = rpcs;
    this.client = client;
    this.address = address;
    this.schemeSuffix = schemeSuffix;
  }

  @Override
  public String authority() {
    return address;
  }

  @Override
  public <ReqT, RespT> ClientCall<ReqT, RespT> newCall(
      MethodDescriptor<ReqT, RespT> method, CallOptions options) {
    return new JsonCall<>(method, Objects.requireNonNullElse(options.getExecutor(), Runnable::run));
  }

  @Override
  public void close() {
    client.shutdownNow();
  }

  private final class JsonCall<ReqT, RespT> extends ClientCall<ReqT, RespT>
      implements WebSocket.Listener {
    private final MethodDescriptor<ReqT, RespT> method;
    private final Executor executor;
    private final String target;
    private Listener<RespT> listener = new Listener<>() {};
    private Metadata headers = new Metadata();
    private Optional<WebSocket> socket = Optional.empty();
    private String request = "";
    private final StringBuilder line = new StringBuilder();

    JsonCall(MethodDescriptor<ReqT, RespT> method, Executor executor) {
      this.method = method;
      this.executor = executor;
      this.target =
          schemeSuffix + "://" + address + rpcs.row(method.getFullMethodName()).paths().getFirst();
    }

    @Override
    public void start(Listener<RespT> responses, Metadata sent) {
      listener = responses;
      headers = sent;
      if (method.getType() != MethodType.UNARY) {
        WebSocket.Builder builder = client.newWebSocketBuilder();
        addHeaders(builder::header);
        try {
          socket = Optional.of(builder.buildAsync(URI.create("ws" + target), this).join());
        } catch (CompletionException e) {
          closeCall(
              e.getCause() instanceof WebSocketHandshakeException rejection
                  ? nonJsonStatus(rejection.getResponse())
                  : Status.UNAVAILABLE.withCause(e));
        }
      }
    }

    private void addHeaders(BiConsumer<String, String> addHeader) {
      for (String name : headers.keys()) {
        String value = headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
        addHeader.accept("Grpc-Metadata-" + name, Objects.requireNonNull(value));
      }
    }

    /// Returns the status a client reports for a non-JSON response.
    private static Status nonJsonStatus(HttpResponse<?> response) {
      return Status.UNKNOWN.withDescription("HTTP " + response.statusCode());
    }

    @Override
    public void sendMessage(ReqT message) {
      try {
        request = JsonFormat.printer().print((Message) message);
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalArgumentException(e);
      }
      socket.ifPresent(open -> open.sendText(request, true).join());
    }

    @Override
    public void halfClose() {
      if (method.getType() == MethodType.UNARY) {
        HttpRequest.Builder post =
            HttpRequest.newBuilder(URI.create("http" + target))
                .POST(HttpRequest.BodyPublishers.ofString(request));
        addHeaders(post::header);
        var _ =
            client
                .sendAsync(post.build(), HttpResponse.BodyHandlers.ofString())
                .thenAccept(this::onResponse)
                .exceptionally(failure -> {
                  closeCall(Status.UNAVAILABLE.withCause(failure));
                  return null;
                });
      }
    }

    private void onResponse(HttpResponse<String> response) {
      if (response.statusCode() == 200) {
        respond(response.body());
        closeCall(Status.OK);
      } else {
        closeCall(
            response.body().startsWith("{") ? error(response.body()) : nonJsonStatus(response));
      }
    }

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket open, CharSequence part, boolean isLast) {
      line.append(part);
      if (isLast) {
        String json = line.substring(line.indexOf(":") + 1, line.length() - 1);
        if (line.indexOf("{\"result\"") == 0) {
          respond(json);
        } else {
          closeCall(error(json));
        }
        line.setLength(0);
      }
      open.request(1);
      return null;
    }

    private void respond(String json) {
      var marshaller = (PrototypeMarshaller<RespT>) method.getResponseMarshaller();
      Message prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
      @SuppressWarnings("unchecked") // the prototype has the type of the responses
      RespT response = (RespT) parse(json, prototype.newBuilderForType());
      executor.execute(() -> listener.onMessage(response));
    }

    private static Status error(String json) {
      Struct error = (Struct) parse(json, Struct.newBuilder());
      return Status.fromCodeValue((int) error.getFieldsOrThrow("code").getNumberValue())
          .withDescription(error.getFieldsOrThrow("message").getStringValue());
    }

    private static Message parse(String json, Message.Builder message) {
      try {
        JsonFormat.parser().merge(json, message);
        return message.build();
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalArgumentException(json, e);
      }
    }

    private void closeCall(Status status) {
      executor.execute(() -> listener.onClose(status, new Metadata()));
    }

    @Override
    public void request(int messages) {} // no flow control

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      socket.ifPresent(WebSocket::abort);
    }
  }
}
