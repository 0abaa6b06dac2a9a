package io.kvorum.server.member.bootstrap;

import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.FeatureLevel;
import java.io.IOException;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/// The version and feature level of a running cluster, as reported by the `/version` peer endpoint.
///
/// @param version empty until the cluster version has been decided
/// @param featureLevel defaults to the initial level if the member is too old to report one
record RemoteClusterVersion(Optional<ApiVersion> version, int featureLevel) {
  private static final JsonFactory JSON = new JsonFactory();
  private static final ApiVersion MIN_VERSION = new ApiVersion(3, 0);

  /// Parses the response body, ignoring unknown fields.
  ///
  /// @throws IOException if the body is malformed
  static RemoteClusterVersion parse(String body) throws IOException {
    Optional<ApiVersion> version = Optional.empty();
    int level = FeatureLevel.INITIAL;
    try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), body)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("expected a JSON object");
      }
      while (json.nextToken() == JsonToken.PROPERTY_NAME) {
        String field = json.currentName();
        json.nextToken();
        switch (field) {
          case "etcdcluster" -> version = ApiVersion.parse(json.getString());
          case "featureLevel" -> level = json.getIntValue();
          default -> json.skipChildren();
        }
      }
    } catch (JacksonException e) {
      throw new IOException(e.getMessage(), e);
    }
    return new RemoteClusterVersion(version, level);
  }

  /// Returns whether a member whose binary supports up to this version and feature level can join.
  boolean isCompatibleWith(ApiVersion localVersion, int localLevel) {
    return featureLevel <= localLevel
        && version
            .filter(clusterVersion ->
                clusterVersion.compareTo(MIN_VERSION) < 0
                    || clusterVersion.compareTo(localVersion) > 0)
            .isEmpty();
  }

  @Override
  public String toString() {
    return version.map(ApiVersion::toString).orElse("an undecided version")
        + " with feature level "
        + featureLevel;
  }
}
