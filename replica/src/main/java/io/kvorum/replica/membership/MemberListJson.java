package io.kvorum.replica.membership;

import io.kvorum.replica.proto.storage.Member;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/// Encodes and decodes the body of the `/members` peer endpoint in etcd's format: a JSON array of
/// objects with `id` (decimal), `peerURLs`, `name`, `clientURLs` and `isLearner`. Empty and false
/// fields are omitted.
public final class MemberListJson {
  private static final JsonFactory JSON = new JsonFactory();

  private MemberListJson() {}

  public static String write(List<Member> members) {
    StringWriter content = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), content)) {
      json.writeStartArray();
      for (Member member : members) {
        write(json, member);
      }
      json.writeEndArray();
    }
    return content.toString();
  }

  /// Encodes a single member.
  public static String write(Member member) {
    StringWriter content = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), content)) {
      write(json, member);
    }
    return content.toString();
  }

  private static void write(JsonGenerator json, Member member) {
    json.writeStartObject();
    json.writeName("id");
    json.writeNumber(Long.toUnsignedString(member.getId()));
    writeUrls(json, "peerURLs", member.getPeerUrlsList());
    if (!member.getName().isEmpty()) {
      json.writeStringProperty("name", member.getName());
    }
    writeUrls(json, "clientURLs", member.getClientUrlsList());
    if (member.getLearner()) {
      json.writeBooleanProperty("isLearner", true);
    }
    json.writeEndObject();
  }

  private static void writeUrls(JsonGenerator json, String name, List<String> urls) {
    if (!urls.isEmpty()) {
      json.writeName(name);
      json.writeArray(urls.toArray(String[]::new), 0, urls.size());
    }
  }

  /// Parses a member list, ignoring unknown fields.
  ///
  /// @throws IOException if the input is malformed
  public static List<Member> read(String content) throws IOException {
    List<Member> members = new ArrayList<>();
    try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), content)) {
      expect(json.nextToken() == JsonToken.START_ARRAY, "expected a member list");
      while (json.nextToken() == JsonToken.START_OBJECT) {
        members.add(readMember(json, Member.newBuilder()));
      }
      expect(json.currentToken() == JsonToken.END_ARRAY, "unterminated member list");
    } catch (JacksonException e) {
      throw new IOException(e.getMessage(), e);
    }
    return List.copyOf(members);
  }

  /// Parses a single member whose ID is stored elsewhere.
  public static Member read(long id, String content) throws IOException {
    try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), content)) {
      expect(json.nextToken() == JsonToken.START_OBJECT, "expected a member");
      return readMember(json, Member.newBuilder().setId(id));
    } catch (JacksonException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static Member readMember(JsonParser json, Member.Builder member) throws IOException {
    while (json.nextToken() == JsonToken.PROPERTY_NAME) {
      String field = json.currentName();
      json.nextToken();
      switch (field) {
        case "id" -> member.setId(readId(json));
        case "name" -> member.setName(json.getString());
        case "isLearner" -> member.setLearner(json.getBooleanValue());
        case "peerURLs" -> member.addAllPeerUrls(readUrls(json));
        case "clientURLs" -> member.addAllClientUrls(readUrls(json));
        default -> json.skipChildren();
      }
    }
    expect(member.getId() != 0, "missing member id");
    return member.build();
  }

  private static long readId(JsonParser json) throws IOException {
    try {
      return Long.parseUnsignedLong(json.getString());
    } catch (NumberFormatException e) {
      throw new IOException("invalid member id: " + json.getString(), e);
    }
  }

  private static List<String> readUrls(JsonParser json) {
    List<String> urls = new ArrayList<>();
    if (json.currentToken() == JsonToken.START_ARRAY) {
      while (json.nextToken() != JsonToken.END_ARRAY) {
        urls.add(json.getString());
      }
    }
    return urls;
  }

  private static void expect(boolean condition, String message) throws IOException {
    if (!condition) {
      throw new IOException(message);
    }
  }
}
