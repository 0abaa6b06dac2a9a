package io.kvorum.server;

import io.kvorum.server.config.MemberConfig;
import java.util.function.UnaryOperator;

/// Lets the flag tests inspect the configuration of a builder without starting a server.
public final class BuilderInternals {
  private BuilderInternals() {}

  public static MemberConfig resolve(KvorumServerBuilder builder) {
    return new ConfigResolver(builder).resolve(UnaryOperator.identity());
  }
}
