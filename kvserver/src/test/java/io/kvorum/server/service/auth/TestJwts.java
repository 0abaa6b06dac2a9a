package io.kvorum.server.service.auth;

import com.google.protobuf.ByteString;
import io.kvorum.replica.command.Principal;
import io.kvorum.server.config.TokenKind;
import java.io.IOException;

/// Issues JWTs without a running member.
public final class TestJwts {
  private TestJwts() {}

  public static String issue(TokenKind.Jwt kind, Principal.User user, long issuedAtSeconds)
      throws IOException {
    return JwtTokenProvider.create(kind, () -> issuedAtSeconds)
        .issue(user, ByteString.EMPTY)
        .orElseThrow();
  }

  public static void loadKeys(TokenKind.Jwt kind) throws IOException {
    JwtTokenProvider.create(kind, () -> 0);
  }
}
