package io.kvorum.cli.command;

import java.util.Map;
import java.util.Properties;

/// Sets what an archive in a bucket needs from the whole JVM, and a feature must therefore not set.
public final class AwsProperties {
  private AwsProperties() {}

  /// Must be called before the first HTTP connection. Loads no class of the SDK.
  public static void apply() {
    apply(System.getenv(), System.getProperties());
  }

  static void apply(Map<String, String> environment, Properties properties) {
    properties.putIfAbsent(
        "software.amazon.awssdk.http.service.impl", "io.kvorum.archive.provider.AwsHttpService");
    // By default, the JDK does not send a password to a proxy that tunnels TLS.
    properties.putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    // The SDK does not read this variable of the AWS CLI. As a property, it also reaches the client
    // that the SDK creates for STS.
    String defaultRegion = environment.getOrDefault("AWS_DEFAULT_REGION", "");
    if (!defaultRegion.isEmpty() && environment.getOrDefault("AWS_REGION", "").isEmpty()) {
      properties.putIfAbsent("aws.region", defaultRegion);
    }
  }
}
