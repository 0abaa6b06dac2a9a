package io.kvorum.replica.membership;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.FeatureLevel;
import java.io.IOException;
import java.util.Optional;

/// The version and feature level that a running cluster has reached, according to the page
/// `/version` of a peer port.
///
/// @param version the version; empty until the cluster has decided on one
/// @param featureLevel the level, which is the first one if the member is too old to report it
public record ReachedVersion(Optional<ApiVersion> version, int featureLevel) {
  private static final JsonFactory JSON = new JsonFactory();
  private static final ApiVersion OLDEST = new ApiVersion(3, 0);

  /// Reads the page, and ignores unknown fields.
  ///
  /// @throws IOException if the text is not such a page
  public static ReachedVersion read(String text) throws IOException {
    Optional<ApiVersion> version = Optional.empty();
    int level = FeatureLevel.FIRST;
    try (JsonParser json = JSON.createParser(text)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("no object with versions");
      }
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        String field = json.currentName();
        json.nextToken();
        switch (field) {
          case "etcdcluster" -> version = ApiVersion.of(json.getText());
          case "featureLevel" -> level = json.getIntValue();
          default -> json.skipChildren();
        }
      }
    }
    return new ReachedVersion(version, level);
  }

  /// Returns whether a member may join whose program supports no more than this version and level.
  public boolean admits(ApiVersion own, int ownLevel) {
    return featureLevel <= ownLevel
        && version
            .filter(reached -> reached.compareTo(OLDEST) < 0 || reached.compareTo(own) > 0)
            .isEmpty();
  }
}
