package io.kvorum.benchmarks.calls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Map;

/// Calls the JSON gateway over HTTP/1.1 connections that are kept alive.
record GatewayClient(String url) implements Client {
  private static final Map<String, String> PATHS =
      Map.of(
          "Range", "kv/range",
          "Put", "kv/put",
          "DeleteRange", "kv/deleterange",
          "Txn", "kv/txn",
          "LeaseGrant", "lease/grant",
          "LeaseRevoke", "lease/revoke",
          "LeaseTimeToLive", "lease/timetolive");
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  @Override
  public <Q extends Message, R extends Message> Response<R> call(
      MethodDescriptor<Q, R> method, Q request) {
    URI uri = URI.create(url + "/v3/" + requireNonNull(PATHS.get(method.getBareMethodName())));
    try {
      HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
      connection.setDoOutput(true);
      connection.setRequestProperty("Content-Type", "application/json");
      connection.getOutputStream().write(PRINTER.print(request).getBytes(UTF_8));
      try (InputStream in = connection.getInputStream()) {
        byte[] body = in.readAllBytes();
        return () -> parse(method, body);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static <R extends Message> R parse(MethodDescriptor<?, R> method, byte[] json) {
    Message.Builder builder = method.parseResponse(InputStream.nullInputStream()).toBuilder();
    try {
      JsonFormat.parser().merge(new String(json, UTF_8), builder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return method.parseResponse(builder.build().toByteString().newInput());
  }
}
