package com.example.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

public final class Gateway {
  private static final Pattern VALUE = Pattern.compile("\"value\":\"([^\"]*)\"");

  private Gateway() {}

  /// Writes a value, and returns what a subsequent read finds.
  public static String putAndGet(URI endpoint, String value)
      throws IOException, InterruptedException {
    String key = encode("greeting");
    post(endpoint, "put", "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(key, encode(value)));
    String response = post(endpoint, "range", "{\"key\":\"%s\"}".formatted(key));
    Matcher matcher = VALUE.matcher(response);
    if (!matcher.find()) {
      throw new IOException("no value in " + response);
    }
    return new String(Base64.getDecoder().decode(matcher.group(1)), UTF_8);
  }

  private static String post(URI endpoint, String method, String json)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(endpoint.resolve("/v3/kv/" + method))
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build();
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
  }

  private static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }
}
