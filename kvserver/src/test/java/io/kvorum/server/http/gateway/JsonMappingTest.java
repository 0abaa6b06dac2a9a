package io.kvorum.server.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.kvorum.proto.admin.AdminProto;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.membership.MembershipProto;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.proto.standby.StandbyProto;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Checks that requests and responses use the protobuf library's JSON mapping, as etcd does.
class JsonMappingTest {
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  private static final List<FileDescriptor> API =
      List.of(
          RangeRequest.getDescriptor().getFile(),
          LockRequest.getDescriptor().getFile(),
          CampaignRequest.getDescriptor().getFile(),
          AdminProto.getDescriptor(),
          MembershipProto.getDescriptor(),
          StandbyProto.getDescriptor());

  /// Enough variants of a message to cover every oneof case.
  private static final int VARIANTS = 7;

  private static final int MAX_DEPTH = 4;
  private static final int MAX_BYTES = 10_000_000;

  static Stream<MethodDescriptor> methods() {
    return API.stream()
        .flatMap(file -> file.getServices().stream())
        .flatMap(service -> service.getMethods().stream());
  }

  /// Returns a message with every field set.
  ///
  /// @param variant selects the case of each oneof
  private static DynamicMessage populated(Descriptor type, int variant, int depth) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      boolean isMessage = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      if ((isMessage && depth == MAX_DEPTH) || !isSelected(field, variant)) {
        continue;
      }
      Object value =
          isMessage ? populated(field.getMessageType(), variant, depth + 1) : boundaryValue(field);
      if (field.isRepeated()) {
        message.addRepeatedField(field, value).addRepeatedField(field, value);
      } else {
        message.setField(field, value);
      }
    }
    return message.build();
  }

  private static boolean isSelected(FieldDescriptor field, int variant) {
    if (field.getContainingOneof() == null) {
      return true;
    }
    List<FieldDescriptor> choices = field.getContainingOneof().getFields();
    return choices.get(variant % choices.size()).equals(field);
  }

  private static Object boundaryValue(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case INT -> -3; // 4294967293 if unsigned
      case LONG -> Long.MIN_VALUE;
      case BOOLEAN -> true;
      case STRING -> "a \"\\/\u0001 é";
      case BYTE_STRING -> ByteString.copyFrom(new byte[] {0, -1, 62, 63});
      case ENUM -> field.getEnumType().getValues().getLast();
      case FLOAT, DOUBLE, MESSAGE -> throw new AssertionError(field);
    };
  }

  @ParameterizedTest
  @MethodSource("methods")
  void jsonRequest_parsed_matchesProtobufParser(MethodDescriptor method) throws Exception {
    Descriptor type = method.getInputType();
    for (int variant = 0; variant < VARIANTS; variant++) {
      DynamicMessage request = populated(type, variant, 0);
      ByteBuffer json = StandardCharsets.UTF_8.encode(PRINTER.print(request));

      assertThat(DynamicMessage.parseFrom(type, RequestTranscoder.transcode(json, type, MAX_BYTES)))
          .isEqualTo(request);
    }
  }

  @ParameterizedTest
  @MethodSource("methods")
  void jsonResponses_printed_matchProtobufPrinter(MethodDescriptor method) throws Exception {
    List<Message> responses = new ArrayList<>();
    responses.add(DynamicMessage.getDefaultInstance(method.getOutputType()));
    for (int variant = 0; variant < VARIANTS; variant++) {
      responses.add(populated(method.getOutputType(), variant, 0));
    }

    assertThat(chunksOf(responses, Integer.MAX_VALUE)).isEqualTo(printed(responses));
    assertThat(String.join("", chunksOf(responses, 1)))
        .isEqualTo(String.join("", printed(responses)));
  }

  private static List<String> printed(List<Message> responses) throws Exception {
    List<String> lines = new ArrayList<>();
    for (Message response : responses) {
      lines.add("{\"result\":" + PRINTER.print(response) + "}\n");
    }
    return lines;
  }

  /// Transcodes the responses of a stream.
  ///
  /// @param feedBytes the number of bytes fed at a time
  private static List<String> chunksOf(List<Message> responses, int feedBytes) throws Exception {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (Message response : responses) {
      response.writeDelimitedTo(all);
    }
    ResponseTranscoder writer =
        new ResponseTranscoder(responses.getFirst().getDescriptorForType(), true);
    List<String> chunks = new ArrayList<>();
    ByteArrayInputStream source = new ByteArrayInputStream(all.toByteArray());
    while (source.available() > 0) {
      byte[] some = source.readNBytes(Math.min(feedBytes, source.available()));
      ByteArrayInputStream bytes = new ByteArrayInputStream(some);
      while (bytes.available() > 0) {
        chunks.add(writer.convert(bytes).toStringUtf8());
      }
    }
    assertThat(writer.isAtMessageBoundary()).isTrue();
    return chunks;
  }

  /// Each chunk is buffered until the client reads it.
  @Test
  void longValuesAndManyKeys_transcoded_areChunked() throws Exception {
    KeyValue keyValue = KeyValue.newBuilder().setKey(ByteString.copyFrom(new byte[3_000])).build();
    KeyValue large = KeyValue.newBuilder().setKey(ByteString.copyFrom(new byte[1_000_000])).build();
    Message response =
        RangeResponse.newBuilder()
            .addKvs(large)
            .addAllKvs(Collections.nCopies(1_000, keyValue))
            .setCount(1_001)
            .build();

    List<String> chunks = chunksOf(List.of(response), Integer.MAX_VALUE);

    assertThat(String.join("", chunks)).isEqualTo(printed(List.of(response)).getFirst());
    assertThat(chunks).hasSizeGreaterThan(60).allMatch(piece -> piece.length() < 100_000);
  }
}
