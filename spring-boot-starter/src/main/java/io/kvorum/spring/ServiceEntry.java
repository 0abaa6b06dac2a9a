package io.kvorum.spring;

import io.kvorum.client.Codec;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.boot.json.JsonWriter;
import org.springframework.util.Assert;

/// The value of a key `services/NAME/ID`. It is the JSON of etcd's Go package `naming/endpoints`,
/// which the gRPC resolver reads too. A plain `host:port` is also accepted.
///
/// @param host a name or an IP address, in brackets if it is IPv6
record ServiceEntry(String host, int port, Map<String, String> metadata) {
  static final String PREFIX = "services/";

  /// The metadata that is `true` if the instance serves HTTPS.
  static final String SECURE = "secure";

  static final Codec<ServiceEntry> CODEC = Codec.text(ServiceEntry::toJson, ServiceEntry::parse);

  private static final Pattern ADDRESS = Pattern.compile("(\\[[^\\]]+]|[\\w.-]+):(\\d{1,5})");

  ServiceEntry {
    metadata = Collections.unmodifiableMap(new TreeMap<>(metadata));
  }

  String address() {
    return host + ":" + port;
  }

  private String toJson() {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("Op", 0);
    fields.put("Addr", address());
    fields.put("Metadata", metadata);
    return JsonWriter.standard().writeToString(fields);
  }

  private static ServiceEntry parse(String value) {
    String text = value.strip();
    Map<String, ?> fields =
        text.startsWith("{")
            ? JsonParserFactory.getJsonParser().parseMap(text)
            : Map.of("Addr", text);
    Matcher address = ADDRESS.matcher(String.valueOf(fields.get("Addr")));
    Assert.isTrue(address.matches(), "expected host:port");
    Map<String, String> metadata = new TreeMap<>();
    if (fields.get("Metadata") instanceof Map<?, ?> entries) {
      entries.forEach((name, entry) -> metadata.put(String.valueOf(name), String.valueOf(entry)));
    }
    return new ServiceEntry(address.group(1), Integer.parseInt(address.group(2)), metadata);
  }
}
