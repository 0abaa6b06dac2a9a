package io.kvorum.cli.output;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.kvorum.cli.output.CommandReport.EndpointHashReport;
import io.kvorum.cli.output.CommandReport.EndpointHealth;
import io.kvorum.cli.output.CommandReport.EndpointHealthReport;
import io.kvorum.cli.output.CommandReport.EndpointResponse;
import io.kvorum.cli.output.CommandReport.EndpointStatusReport;
import io.kvorum.cli.output.CommandReport.SnapshotReport;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.WatchResponse;
import java.io.PrintStream;
import java.io.StringWriter;
import java.math.BigInteger;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.SerializableString;
import tools.jackson.core.io.CharacterEscapes;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonFactoryBuilder;
import tools.jackson.core.json.JsonWriteFeature;

/// Prints one line of JSON per result.
///
/// This is not the canonical protobuf JSON mapping: etcdctl serializes its Go structs, so 64-bit
/// integers and enums are numbers. Most structs mirror their protobuf message and are derived from
/// its descriptor here. Watch and lease responses have dedicated structs.
///
/// @param hex whether membership responses show cluster and member IDs in hexadecimal
record JsonPrinter(PrintStream out, boolean hex) implements Printer {
  private static final Set<String> ID_FIELDS = Set.of("cluster_id", "member_id", "leader_id", "ID");

  private static final JsonFactory JSON =
      new JsonFactoryBuilder()
          .characterEscapes(new HtmlSafeEscapes())
          .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
          .build();

  @Override
  public void print(Message response) {
    println(
        switch (response) {
          case WatchResponse watch ->
              new Struct()
                  .with("Header", watch.getHeader())
                  .with("Events", nullIfEmpty(watch.getEventsList()))
                  .with("CompactRevision", watch.getCompactRevision())
                  .with("Canceled", watch.getCanceled())
                  .with("Created", watch.getCreated())
                  .with("CancelReason", watch.getCancelReason());
          case LeaseGrantResponse grant ->
              toStruct(grant.getHeader())
                  .with("ID", grant.getID())
                  .with("TTL", grant.getTTL())
                  .with("Error", grant.getError());
          case LeaseKeepAliveResponse renewal ->
              toStruct(renewal.getHeader())
                  .with("ID", renewal.getID())
                  .with("TTL", renewal.getTTL());
          case LeaseTimeToLiveResponse lease ->
              toStruct(lease.getHeader())
                  .with("id", lease.getID())
                  .with("ttl", lease.getTTL())
                  .with("granted-ttl", lease.getGrantedTTL())
                  .with("keys", nullIfEmpty(lease.getKeysList()));
          case LeaseLeasesResponse leases ->
              toStruct(leases.getHeader())
                  .with(
                      "leases",
                      map(leases.getLeasesList(), lease -> new Struct().with("id", lease.getID())));
          default ->
              toStruct(
                  response,
                  hex && response.getDescriptorForType().findFieldByName("members") != null);
        });
  }

  @Override
  public void print(CommandReport report) {
    println(
        switch (report) {
          case EndpointHealthReport(var endpoints) -> map(endpoints, JsonPrinter::health);
          case EndpointStatusReport(var endpoints) -> toEndpointList("Status", endpoints);
          case EndpointHashReport(var endpoints) -> toEndpointList("HashKV", endpoints);
          case SnapshotReport snapshot ->
              new Struct()
                  .with("hash", Integer.toUnsignedLong(snapshot.hash()))
                  .with("revision", snapshot.revision())
                  .with("totalKey", snapshot.keys())
                  .with("totalSize", snapshot.sizeBytes())
                  .with("version", snapshot.version());
        });
  }

  private static Struct health(EndpointHealth health) {
    Struct struct =
        new Struct()
            .with("endpoint", health.endpoint())
            .with("health", health.isHealthy())
            .with("took", health.took());
    return health.isHealthy() ? struct : struct.with("error", health.error());
  }

  private static @Nullable List<?> toEndpointList(
      String name, List<? extends EndpointResponse<?>> results) {
    return nullIfEmpty(
        map(
            results,
            result ->
                new Struct().with("Endpoint", result.endpoint()).with(name, result.response())));
  }

  private static Struct toStruct(Message message) {
    return toStruct(message, false);
  }

  /// Converts the populated fields of a message, in declaration order.
  private static Struct toStruct(Message message, boolean hexIds) {
    Struct struct = new Struct();
    Map<FieldDescriptor, Object> setFields = message.getAllFields();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      Object value = setFields.get(field);
      if (value != null) {
        struct.with(field.getName(), convert(field, value, hexIds));
      }
    }
    return message instanceof ResponseOp ? new Struct().with("Response", struct) : struct;
  }

  private static Object convert(FieldDescriptor field, Object value, boolean hexIds) {
    return switch (value) {
      case List<?> elements -> map(elements, element -> convert(field, element, hexIds));
      case Message nested -> toStruct(nested, hexIds);
      case EnumValueDescriptor constant -> constant.getNumber();
      case Long id when hexIds && ID_FIELDS.contains(field.getName()) -> Long.toHexString(id);
      case Long number when field.getType() == FieldDescriptor.Type.UINT64 ->
          new BigInteger(Long.toUnsignedString(number));
      case Integer number when field.getType() == FieldDescriptor.Type.UINT32 ->
          Integer.toUnsignedLong(number);
      default -> value;
    };
  }

  private static <T> List<Object> map(List<T> items, Function<T, Object> mapper) {
    return items.stream().map(mapper).toList();
  }

  /// Go serializes a nil slice as `null`.
  private static @Nullable List<?> nullIfEmpty(List<?> list) {
    return list.isEmpty() ? null : list;
  }

  private void println(@Nullable Object value) {
    StringWriter line = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), line)) {
      write(json, value);
    }
    out.println(line);
  }

  private static void write(JsonGenerator json, @Nullable Object value) {
    switch (value) {
      case Struct struct -> {
        json.writeStartObject();
        for (var field : struct.fields.entrySet()) {
          json.writeName(field.getKey());
          write(json, field.getValue());
        }
        json.writeEndObject();
      }
      case List<?> elements -> {
        json.writeStartArray();
        for (Object element : elements) {
          write(json, element);
        }
        json.writeEndArray();
      }
      case Message message -> write(json, toStruct(message));
      case ByteString bytes -> json.writeBinary(bytes.toByteArray());
      case String text -> json.writeString(text);
      case Boolean flag -> json.writeBoolean(flag);
      case Integer number -> json.writeNumber(number);
      case Long number -> json.writeNumber(number);
      case BigInteger number -> json.writeNumber(number);
      case Double number -> json.writeNumber(number);
      case null -> json.writeNull();
      default -> throw new IllegalArgumentException("no JSON form for " + value.getClass());
    }
  }

  /// A JSON object whose fields keep their insertion order.
  private static final class Struct {
    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    Struct with(String name, @Nullable Object value) {
      fields.put(name, value);
      return this;
    }
  }

  /// Also escapes `<`, `>` and `&`, as Go's encoder does.
  private static final class HtmlSafeEscapes extends CharacterEscapes {
    @Override
    public int[] getEscapeCodesForAscii() {
      int[] escapes = standardAsciiEscapesForJSON();
      "<>&".chars().forEach(character -> escapes[character] = ESCAPE_STANDARD);
      return escapes;
    }

    @Override
    public @Nullable SerializableString getEscapeSequence(int character) {
      return null;
    }
  }
}
