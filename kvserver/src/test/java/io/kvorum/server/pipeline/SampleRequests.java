package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.membership.JoinRequest;
import io.kvorum.proto.standby.StandbyRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Generates requests for every method of the client API, as seeds for fuzzers.
public final class SampleRequests {
  /// The methods of etcd's services and of Kvorum's.
  public static final List<MethodDescriptor> METHODS =
      Stream.of(
              RangeRequest.getDescriptor(),
              LockRequest.getDescriptor(),
              CampaignRequest.getDescriptor(),
              SearchRequest.getDescriptor(),
              JoinRequest.getDescriptor(),
              StandbyRequest.getDescriptor())
          .flatMap(type -> type.getFile().getServices().stream())
          .flatMap(service -> service.getMethods().stream())
          .toList();

  private static final int MAX_DEPTH = 3;

  private SampleRequests() {}

  /// Returns a request with only its strings set, and variants of it with one more field each.
  public static List<Message> of(Descriptor type) {
    return of(type, 1);
  }

  private static List<Message> of(Descriptor type, int depth) {
    Message base = DynamicMessage.getDefaultInstance(type);
    for (FieldDescriptor field : type.getFields()) {
      if (field.getJavaType() == FieldDescriptor.JavaType.STRING
          || field.getJavaType() == FieldDescriptor.JavaType.BYTE_STRING) {
        base = with(base, field, values(field, depth).getFirst());
      }
    }
    List<Message> samples = new ArrayList<>(List.of(base));
    for (FieldDescriptor field : type.getFields()) {
      for (Object value : values(field, depth)) {
        samples.add(with(base, field, value));
      }
    }
    return samples.stream().distinct().toList();
  }

  private static Message with(Message message, FieldDescriptor field, Object value) {
    return message.toBuilder().setField(field, field.isRepeated() ? List.of(value) : value).build();
  }

  private static List<?> values(FieldDescriptor field, int depth) {
    return switch (field.getJavaType()) {
      case BYTE_STRING ->
          List.of(ByteString.copyFromUtf8(field.getName().contains("end") ? "z" : "a"));
      case STRING -> List.of(field.getName().matches("(?i).*urls") ? "http://127.0.0.1:1" : "a");
      case BOOLEAN -> List.of(true);
      case INT -> List.of(2);
      case LONG -> List.of(2L);
      case FLOAT -> List.of(2f);
      case DOUBLE -> List.of(2d);
      case ENUM -> field.getEnumType().getValues();
      case MESSAGE -> depth < MAX_DEPTH ? of(field.getMessageType(), depth + 1) : List.of();
    };
  }
}
