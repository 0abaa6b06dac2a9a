package io.kvorum.cli.command;

/// Sets what an archive in a bucket needs from the whole JVM, and a feature must therefore not set.
public final class AwsProperties {
  private AwsProperties() {}

  /// Must be called before the first HTTP connection. Loads no class of the SDK.
  public static void apply() {
    System.getProperties()
        .putIfAbsent(
            "software.amazon.awssdk.http.service.impl",
            "io.kvorum.archive.provider.AwsHttpService");
    // By default, the JDK does not send a password to a proxy that tunnels TLS.
    System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
  }
}
