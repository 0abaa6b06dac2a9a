package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthGrpc.AuthBlockingStub;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member's log and data directory must not contain usable credentials. See etcd 20941, where
/// tokens were logged.
@Tag("slow")
class SecretLeakIT {
  private static final String PASSWORD = "correct-horse-battery-staple";
  private static final String NEXT_PASSWORD = "next-horse-battery-staple";
  private static final String MISTYPED_PASSWORD = "correct-house-battery-staple";
  private static final String SIGNING_KEY = "the secret with which all tokens are signed";

  /// The password hash prefix, raw and in Base64.
  private static final String HASH = "$2a$";

  private static final String ENCODED_HASH = "JDJhJD";

  @TempDir private Path directory;
  private Path home;
  private ExternalProgram grep;

  @BeforeEach
  void prepare() throws IOException {
    home = Files.createDirectory(directory.resolve("member"));
    grep = ExternalProgram.required("grep", "install grep", directory);
  }

  @Test
  void passwordsAndSimpleTokens_areNeitherLoggedNorStored() throws Exception {
    String token = runAuthScenario("simple");

    assertNotLeaked(token, token.substring(0, token.indexOf('.')));
  }

  @Test
  void passwordsAndJwts_areNeitherLoggedNorStored() throws Exception {
    Path key = Files.writeString(directory.resolve("key"), SIGNING_KEY);

    String token = runAuthScenario("jwt,sign-method=HS256,priv-key=" + key);

    assertNotLeaked(SIGNING_KEY, token, token.substring(token.lastIndexOf('.') + 1));
  }

  /// Starts a member with maximum logging, including every request and command as if it were slow.
  /// Authenticates with correct and incorrect passwords, and returns the token.
  private String runAuthScenario(String tokens) throws IOException {
    try (ServerProcess server =
        ServerProcess.kvorum(
            home,
            "--log-level=debug",
            "--warning-apply-duration=1ns",
            "--warning-unary-request-duration=1ns",
            "--bcrypt-cost=4",
            "--auth-token=" + tokens)) {
      ManagedChannel channel = server.newChannel();
      try {
        return exerciseAuth(AuthGrpc.newBlockingStub(channel));
      } finally {
        channel.shutdownNow();
        int _ = server.terminate();
      }
    }
  }

  private static String exerciseAuth(AuthBlockingStub auth) {
    var _ =
        auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword(PASSWORD).build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    assertRejected(() -> auth.authenticate(authenticateRequest(MISTYPED_PASSWORD)));
    String token = auth.authenticate(authenticateRequest(PASSWORD)).getToken();
    AuthUserGetRequest self = AuthUserGetRequest.newBuilder().setName("root").build();
    assertThat(with("token", token, auth).userGet(self).getRolesList()).containsExactly("root");
    assertRejected(() -> with("token", token + "0", auth).userGet(self));
    assertRejected(() -> with("authorization", "Bearer " + token + ".x", auth).userGet(self));
    var _ =
        with("authorization", "Bearer " + token, auth)
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("root")
                    .setPassword(NEXT_PASSWORD)
                    .build());
    assertRejected(() -> auth.authenticate(authenticateRequest(PASSWORD)));
    return token;
  }

  private static AuthenticateRequest authenticateRequest(String password) {
    return AuthenticateRequest.newBuilder().setName("root").setPassword(password).build();
  }

  private static AuthBlockingStub with(String header, String value, AuthBlockingStub auth) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), value);
    return auth.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static void assertRejected(Runnable call) {
    assertThat(catchThrowableOfType(StatusRuntimeException.class, call::run)).isNotNull();
  }

  private void assertNotLeaked(String... secrets) throws Exception {
    String log = Files.readString(home.resolve("server.log"));
    assertThat(log)
        .contains("rejected authentication attempt", "request stats", "apply request took too long")
        .doesNotContain(HASH, ENCODED_HASH);
    assertThat(filesWith(ENCODED_HASH))
        .as("sanity check: the search finds password hashes")
        .isNotEmpty();
    for (String secret : List.of(PASSWORD, NEXT_PASSWORD, MISTYPED_PASSWORD)) {
      assertThat(filesWith(secret)).as(secret).isEmpty();
    }
    for (String secret : secrets) {
      assertThat(filesWith(secret)).as(secret).isEmpty();
    }
  }

  /// Returns the member's files that contain the string.
  private List<String> filesWith(String text) throws Exception {
    return grep.run("-rlaF", "-e", text, home.toString()).output().lines().toList();
  }
}
