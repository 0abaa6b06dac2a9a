package io.kvorum.cli.features;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.proto.auth.Permission.Type.READWRITE;
import static io.kvorum.proto.auth.Permission.Type.WRITE;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.TlsChannelCredentials;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.UserAddOptions;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthGrpc.AuthBlockingStub;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.membership.MembershipGrpc;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.server.ApiProtocol;
import io.kvorum.server.BlockingCall;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.JsonChannel;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.TlsFlags;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.tls.TestCa;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Calls every served method as every kind of principal, and compares the status codes and messages
/// with `caller-matrix.txt`. A new method fails this test until it has a row there. The gateway
/// must respond the same way as gRPC.
///
/// CVE-2026-33413: some etcd methods did not authenticate the caller.
@Tag("slow")
class AuthorizationMatrixIT {
  private static final RpcTable RPCS =
      new RpcTable(Features.ALL.stream().flatMap(it -> it.rpcs().stream()).toList());
  private static final String OK = "OK";
  private static final String USER_EMPTY = "INVALID_ARGUMENT: etcdserver: user name is empty";
  private static final String BAD_TOKEN = "UNAUTHENTICATED: etcdserver: invalid auth token";
  private static final String OLD_AUTH_REVISION =
      "INVALID_ARGUMENT: etcdserver: revision of auth store is old";
  private static final String DENIED = "PERMISSION_DENIED: etcdserver: permission denied";

  /// The gateway does not support certificate authentication (spec/api.md §6).
  private static final String CERTIFICATE_UNSUPPORTED = "UNKNOWN: HTTP 400";

  private static final Map<String, MethodDescriptor<?, ?>> METHODS =
      Stream.of(
              KVGrpc.getServiceDescriptor(),
              WatchGrpc.getServiceDescriptor(),
              LeaseGrpc.getServiceDescriptor(),
              ClusterGrpc.getServiceDescriptor(),
              MaintenanceGrpc.getServiceDescriptor(),
              AuthGrpc.getServiceDescriptor(),
              LockGrpc.getServiceDescriptor(),
              ElectionGrpc.getServiceDescriptor(),
              AdminGrpc.getServiceDescriptor(),
              MembershipGrpc.getServiceDescriptor(),
              StandbyGrpc.getServiceDescriptor(),
              HealthGrpc.getServiceDescriptor(),
              ServerReflectionGrpc.getServiceDescriptor(),
              io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor())
          .flatMap(service -> service.getMethods().stream())
          .collect(Collectors.toMap(MethodDescriptor::getFullMethodName, method -> method));

  private static final Pattern GO_STATUS_PREFIX =
      Pattern.compile("^rpc error: code = (\\w+) desc = ");
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final String SECRET = "the secret with which all tokens are signed";
  private static final long EXPIRED = 1;
  private static final long NEVER_EXPIRES = 4_000_000_000L;

  /// The principal and how it authenticates.
  private enum PrincipalKind {
    NO_CREDENTIALS,
    WRONG_TOKEN,
    EXPIRED_TOKEN,
    /// Another issuer's token, from before a change to users or roles.
    OUTDATED_TOKEN,
    /// The member's own token for a user with the root role, whose password has changed since.
    TOKEN_FOR_AN_OLD_PASSWORD,
    USER_WITHOUT_THE_RIGHT,
    USER_WITH_EXACTLY_THE_RIGHT,
    ROOT,
    CERTIFICATE_OF_THE_SAME_USER
  }

  /// The permission a request requires.
  private enum Requirement {
    NOTHING("plain", "plain"),
    NO_FALSE_TOKEN("plain", "plain"),
    USER("plain", "plain"),
    READ("reader", "other-reader"),
    READ_SOME("reader", "writer"),
    WRITE("writer", "other-writer"),
    READ_AND_WRITE("owner", "plain"),
    TO_BE_SHOWN("reader", "owner"),
    ROOT("deputy", "owner"),
    READ_AS_ROOT("deputy", "owner");

    /// The user who has only this permission.
    final String permittedUser;

    /// The user who has every key permission except this one.
    final String deniedUser;

    Requirement(String permittedUser, String deniedUser) {
      this.permittedUser = permittedUser;
      this.deniedUser = deniedUser;
    }
  }

  /// A row of `caller-matrix.txt`.
  private record Row(
      Requirement requirement, MethodDescriptor<?, ?> method, Message request, String response) {
    static List<Row> all() throws IOException {
      try (InputStream in = Row.class.getResourceAsStream("/caller-matrix.txt")) {
        return new String(Objects.requireNonNull(in).readAllBytes(), UTF_8)
            .lines()
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .map(Row::of)
            .toList();
      }
    }

    static Row of(String line) {
      List<String> cells = Stream.of(line.split("\\|", 4)).map(String::strip).toList();
      MethodDescriptor<?, ?> method = Objects.requireNonNull(METHODS.get(cells.get(1)), line);
      return new Row(
          Requirement.valueOf(cells.getFirst()),
          method,
          request(method, cells.get(2)),
          cells.getLast());
    }

    private static Message request(MethodDescriptor<?, ?> method, String text) {
      var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
      Message prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
      try {
        return TextFormat.parse(text, prototype.getClass());
      } catch (TextFormat.ParseException e) {
        throw new IllegalArgumentException("not a request: " + text, e);
      }
    }

    String expected(PrincipalKind principal) {
      String expected = expectedWithCode(principal);
      String service = method.getServiceName();
      boolean hasCodes =
          !LockGrpc.SERVICE_NAME.equals(service) && !ElectionGrpc.SERVICE_NAME.equals(service);
      return hasCodes ? expected : expected.replaceFirst("^\\w+:", "UNKNOWN:");
    }

    private String expectedWithCode(PrincipalKind principal) {
      boolean isPublic =
          requirement == Requirement.NOTHING || requirement == Requirement.NO_FALSE_TOKEN;
      return switch (principal) {
        case NO_CREDENTIALS -> isPublic ? response : USER_EMPTY;
        case WRONG_TOKEN, EXPIRED_TOKEN ->
            requirement == Requirement.NOTHING ? response : BAD_TOKEN;
        case OUTDATED_TOKEN, TOKEN_FOR_AN_OLD_PASSWORD ->
            requirement == Requirement.NOTHING ? response : OLD_AUTH_REVISION;
        case USER_WITHOUT_THE_RIGHT ->
            requirement.deniedUser.equals(requirement.permittedUser) ? response : DENIED;
        case USER_WITH_EXACTLY_THE_RIGHT, ROOT, CERTIFICATE_OF_THE_SAME_USER -> response;
      };
    }

    boolean isServedAs(ApiProtocol protocol) {
      return switch (protocol) {
        case GRPC -> true;
        case JSON -> !RPCS.row(method.getFullMethodName()).paths().isEmpty();
      };
    }

    String with(String outcome) {
      String text = TextFormat.printer().emittingSingleLine(true).printToString(request);
      return "%s | %s | %s".formatted(method.getFullMethodName(), text, outcome);
    }
  }

  @TempDir private Path directory;
  private final Map<String, ManagedChannel> byCertificate = new TreeMap<>();
  private TestCa ca;
  private EmbeddedMember embedded;
  private int tlsPort;
  private KvorumServer member;
  private ManagedChannel plaintextChannel;
  private JsonChannel json;
  private JsonChannel jsonWithCertificate;
  private String tokenForAnOldPassword;

  /// Starts a member with a second port that does not require a client certificate.
  @BeforeEach
  void start() throws Exception {
    ca = new TestCa(directory.resolve("certificates"));
    TlsConfig.KeyPair own = ca.issue("server", "127.0.0.1");
    embedded = EmbeddedMember.in(directory, "alone");
    tlsPort = loopbackPort();
    member =
        embedded
            .builder(List.of(embedded))
            .features(Features.ALL)
            .set(
                "listen-client-urls",
                "http://127.0.0.1:" + embedded.clientPort() + ",https://127.0.0.1:" + tlsPort)
            .setAll(
                TlsFlags.of(own.certificate(), own.key())
                    .withTrustedCa(ca.certificate())
                    .withClientCertAuth()
                    .forClients())
            .set(
                "auth-token",
                "jwt,sign-method=HS256,priv-key="
                    + Files.writeString(directory.resolve("secret"), SECRET))
            .set("bcrypt-cost", "4")
            .start();
    plaintextChannel = connect(embedded.clientPort(), InsecureChannelCredentials.create());
    json =
        new JsonChannel(RPCS, HttpClient.newHttpClient(), "127.0.0.1:" + embedded.clientPort(), "");
    jsonWithCertificate =
        new JsonChannel(
            RPCS,
            HttpClient.newBuilder().sslContext(ca.clientContext("root")).build(),
            "127.0.0.1:" + tlsPort,
            "s");
    AuthBlockingStub auth = AuthGrpc.newBlockingStub(plaintextChannel);
    Permission below = allow(READWRITE, "\0", "k");
    Permission above = allow(READWRITE, "k\0", "\0");
    addUser(auth, "plain");
    addUser(auth, "reader", allow(READ, "k", ""));
    addUser(auth, "other-reader", below, above, allow(WRITE, "k", ""));
    addUser(auth, "writer", allow(WRITE, "k", ""));
    addUser(auth, "other-writer", below, above, allow(READ, "k", ""));
    addUser(auth, "owner", allow(READWRITE, "\0", "\0"));
    for (String name : List.of("root", "deputy")) {
      addUser(auth, name);
      grant(auth, name, "root");
    }
    var _ =
        auth.userAdd(AuthUserAddRequest.newBuilder().setName("former").setPassword("old").build());
    grant(auth, "former", "root");
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    tokenForAnOldPassword =
        auth.authenticate(
                AuthenticateRequest.newBuilder().setName("former").setPassword("old").build())
            .getToken();
    Row change =
        Row.of("ROOT | etcdserverpb.Auth/UserChangePassword | name: 'former' password: 'new' | OK");
    assertThat(outcome(ApiProtocol.GRPC, change, PrincipalKind.ROOT)).isEqualTo(OK);
  }

  @AfterEach
  void stop() {
    plaintextChannel.shutdownNow();
    json.close();
    jsonWithCertificate.close();
    byCertificate.values().forEach(ManagedChannel::shutdownNow);
    member.close();
    assertThat(embedded.exitCodes()).isEmpty();
  }

  private static ManagedChannel connect(int port, ChannelCredentials credentials) {
    return Grpc.newChannelBuilderForAddress("127.0.0.1", port, credentials).build();
  }

  /// Adds a user and a role of the same name with these permissions.
  private static void addUser(AuthBlockingStub auth, String name, Permission... permissions) {
    var _ =
        auth.userAdd(
            AuthUserAddRequest.newBuilder()
                .setName(name)
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build());
    if (permissions.length > 0) {
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      grant(auth, name, name);
    }
    for (Permission permission : permissions) {
      var _ =
          auth.roleGrantPermission(
              AuthRoleGrantPermissionRequest.newBuilder()
                  .setName(name)
                  .setPerm(permission)
                  .build());
    }
  }

  private static void grant(AuthBlockingStub auth, String user, String role) {
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  @ParameterizedTest
  @EnumSource
  void everyMethod_calledByEveryPrincipal_respondsAsDocumented(ApiProtocol protocol)
      throws Exception {
    List<Row> rows = Row.all().stream().filter(row -> row.isServedAs(protocol)).toList();
    boolean isJson = protocol == ApiProtocol.JSON;
    for (PrincipalKind principal : PrincipalKind.values()) {
      restore();
      List<String> outcomes = new ArrayList<>();
      List<String> expected = new ArrayList<>();
      for (Row row : rows) {
        outcomes.add(row.with(outcome(protocol, row, principal)));
        expected.add(
            row.with(
                isJson && principal == PrincipalKind.CERTIFICATE_OF_THE_SAME_USER
                    ? CERTIFICATE_UNSUPPORTED
                    : row.expected(principal)));
      }

      assertThat(outcomes).as("%s", principal).isEqualTo(expected);
    }
  }

  /// Reverts the changes made by the authorized calls.
  private void restore() throws Exception {
    for (String line :
        List.of(
            "ROOT | etcdserverpb.Auth/AuthEnable | | OK",
            "USER | etcdserverpb.Lease/LeaseGrant | ID: 7 TTL: 9000 | OK",
            "WRITE | etcdserverpb.Lease/LeaseRevoke | ID: 8 | OK", // also deletes its lock keys
            "USER | etcdserverpb.Lease/LeaseGrant | ID: 8 TTL: 9000 | OK",
            "WRITE | etcdserverpb.KV/Put | key: 'k' lease: 7 | OK")) {
      var _ = outcome(ApiProtocol.GRPC, Row.of(line), PrincipalKind.ROOT);
    }
  }

  private String outcome(ApiProtocol protocol, Row row, PrincipalKind principal) throws Exception {
    boolean hasCertificate = principal == PrincipalKind.CERTIFICATE_OF_THE_SAME_USER;
    Channel channel =
        switch (protocol) {
          case GRPC ->
              hasCertificate ? withCertificateOf(row.requirement.permittedUser) : plaintextChannel;
          case JSON -> hasCertificate ? jsonWithCertificate : json;
        };
    Metadata headers = new Metadata();
    switch (principal) {
      case NO_CREDENTIALS, CERTIFICATE_OF_THE_SAME_USER -> {}
      case WRONG_TOKEN -> headers.put(TOKEN, token("root", "another secret", NEVER_EXPIRES));
      case EXPIRED_TOKEN -> headers.put(TOKEN, token("root", SECRET, EXPIRED));
      case OUTDATED_TOKEN ->
          headers.put(TOKEN, token(row.requirement.permittedUser, SECRET, NEVER_EXPIRES, 1));
      case TOKEN_FOR_AN_OLD_PASSWORD -> headers.put(TOKEN, tokenForAnOldPassword);
      case USER_WITHOUT_THE_RIGHT ->
          headers.put(TOKEN, token(row.requirement.deniedUser, SECRET, NEVER_EXPIRES));
      case USER_WITH_EXACTLY_THE_RIGHT ->
          headers.put(TOKEN, token(row.requirement.permittedUser, SECRET, NEVER_EXPIRES));
      case ROOT -> headers.put(TOKEN, token("root", SECRET, NEVER_EXPIRES));
    }
    return outcome(channel, row.method, headers, row.request);
  }

  /// Makes a call and returns its status, or [#OK] if there is a response.
  private static <ReqT, RespT> String outcome(
      Channel channel, MethodDescriptor<ReqT, RespT> method, Metadata headers, Message request)
      throws InterruptedException {
    try (BlockingCall<ReqT, RespT> call = new BlockingCall<>(channel, method, headers)) {
      @SuppressWarnings("unchecked") // the request was parsed for this method
      ReqT typed = (ReqT) request;
      call.send(typed);
      Optional<RespT> response = call.next();
      if (response.isEmpty()) {
        return call.closeStatus().getCode() + ": " + call.closeStatus().getDescription();
      }
      return response.get() instanceof WatchResponse watch && watch.getCanceled()
          ? toJavaStatus(watch.getCancelReason())
          : OK;
    }
  }

  private static String toJavaStatus(String reason) {
    return GO_STATUS_PREFIX
        .matcher(reason)
        .replaceFirst(found ->
            found.group(1).replaceAll("(?<=[a-z])(?=[A-Z])", "_").toUpperCase(Locale.ROOT) + ": ");
  }

  /// Creates a JWT that stays valid when users or roles change.
  private static String token(String user, String secret, long expirySeconds)
      throws GeneralSecurityException {
    return token(user, secret, expirySeconds, 1_000_000_000);
  }

  private static String token(String user, String secret, long expirySeconds, int authRevision)
      throws GeneralSecurityException {
    String signed =
        base64("{'alg':'HS256','typ':'JWT'}")
            + "."
            + base64(
                "{'username':'%s','revision':%d,'exp':%d}"
                    .formatted(user, authRevision, expirySeconds));
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(secret.getBytes(UTF_8), "HmacSHA256"));
    return signed + "." + base64(mac.doFinal(signed.getBytes(UTF_8)));
  }

  private static String base64(String json) {
    return base64(json.replace('\'', '"').getBytes(UTF_8));
  }

  private static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  private ManagedChannel withCertificateOf(String user) throws Exception {
    ManagedChannel known = byCertificate.get(user);
    if (known != null) {
      return known;
    }
    TlsConfig.KeyPair own = ca.issue(user);
    ManagedChannel channel =
        connect(
            tlsPort,
            TlsChannelCredentials.newBuilder()
                .trustManager(InsecureTrustManagerFactory.INSTANCE.getTrustManagers())
                .keyManager(own.certificate().toFile(), own.key().toFile())
                .build());
    byCertificate.put(user, channel);
    return channel;
  }

  @Test
  void everyServedMethod_hasRow() throws Exception {
    Set<String> rows =
        Row.all().stream()
            .map(row -> row.method.getFullMethodName())
            .collect(Collectors.toCollection(TreeSet::new));

    assertThat(servedMethods()).isEqualTo(rows);
  }

  /// Returns the full names of all methods, as listed by server reflection.
  private Set<String> servedMethods() throws Exception {
    Set<String> methods = new TreeSet<>();
    try (BlockingCall<ServerReflectionRequest, ServerReflectionResponse> reflection =
        new BlockingCall<>(
            plaintextChannel,
            ServerReflectionGrpc.getServerReflectionInfoMethod(),
            new Metadata())) {
      reflection.send(ServerReflectionRequest.newBuilder().setListServices("").build());
      List<ServiceResponse> services =
          reflection.next().orElseThrow().getListServicesResponse().getServiceList();
      for (ServiceResponse service : services) {
        reflection.send(
            ServerReflectionRequest.newBuilder()
                .setFileContainingSymbol(service.getName())
                .build());
        List<ByteString> files =
            reflection
                .next()
                .orElseThrow()
                .getFileDescriptorResponse()
                .getFileDescriptorProtoList();
        for (ByteString file : files) {
          methods.addAll(methodsOf(service.getName(), FileDescriptorProto.parseFrom(file)));
        }
      }
    }
    return methods;
  }

  private static List<String> methodsOf(String service, FileDescriptorProto file) {
    return file.getServiceList().stream()
        .filter(described -> service.equals(file.getPackage() + "." + described.getName()))
        .flatMap(described -> described.getMethodList().stream())
        .map(method -> service + "/" + method.getName())
        .toList();
  }

  @Test
  void servedMethods_comparedWithRows_areTheSame() {
    assertThat(RPCS.methods()).containsExactlyInAnyOrderElementsOf(METHODS.keySet());
  }
}
