package io.kvorum.server;

import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.proto.auth.Permission.Type.READWRITE;
import static io.kvorum.proto.auth.Permission.Type.WRITE;
import static io.kvorum.replica.auth.AuthRecords.may;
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
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.gateway.GatewayPaths;
import io.kvorum.server.tls.TestAuthority;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Calls every served method as every kind of principal, and compares the status codes and messages
/// with `caller-matrix.txt`. A new method fails this test until it has a row there. The gateway
/// must respond the same way as gRPC.
///
/// CVE-2026-33413: some etcd methods did not authenticate the caller.
class CallerMatrixIT {
  private static final String OK = "OK";
  private static final String NO_NAME = "INVALID_ARGUMENT: etcdserver: user name is empty";
  private static final String BAD_TOKEN = "UNAUTHENTICATED: etcdserver: invalid auth token";
  private static final String OUTDATED =
      "INVALID_ARGUMENT: etcdserver: revision of auth store is old";
  private static final String DENIED = "PERMISSION_DENIED: etcdserver: permission denied";

  /// The gateway does not support certificate authentication (spec/api.md §6).
  private static final String NOT_FOR_CERTIFICATES = "UNKNOWN: HTTP 400";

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
              HealthGrpc.getServiceDescriptor(),
              ServerReflectionGrpc.getServiceDescriptor(),
              io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor())
          .flatMap(service -> service.getMethods().stream())
          .collect(Collectors.toMap(MethodDescriptor::getFullMethodName, method -> method));

  private static final Pattern STATUS_IN_GO = Pattern.compile("^rpc error: code = (\\w+) desc = ");
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final String SECRET = "the secret with which all tokens are signed";
  private static final long LONG_AGO = 1;
  private static final long NEVER = 4_000_000_000L;

  /// The principal and how it authenticates.
  private enum CallerKind {
    NO_CREDENTIALS,
    WRONG_TOKEN,
    EXPIRED_TOKEN,
    OUTDATED_TOKEN,
    USER_WITHOUT_THE_RIGHT,
    USER_WITH_EXACTLY_THE_RIGHT,
    ROOT,
    CERTIFICATE_OF_THE_SAME_USER
  }

  /// The permission a request requires.
  private enum Need {
    NOTHING("plain", "plain"),
    NO_FALSE_TOKEN("plain", "plain"),
    USER("plain", "plain"),
    READ("reader", "other-reader"),
    WRITE("writer", "other-writer"),
    READ_AND_WRITE("owner", "plain"),
    TO_BE_SHOWN("reader", "owner"),
    ROOT("deputy", "owner");

    /// The user who has only this permission.
    final String holder;

    /// The user who has every key permission except this one.
    final String other;

    Need(String holder, String other) {
      this.holder = holder;
      this.other = other;
    }
  }

  /// A row of `caller-matrix.txt`.
  private record Row(Need need, MethodDescriptor<?, ?> method, Message request, String answer) {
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
          Need.valueOf(cells.getFirst()), method, request(method, cells.get(2)), cells.getLast());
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

    String expected(CallerKind caller) {
      String expected = expectedWithCode(caller);
      String service = method.getServiceName();
      boolean hasCodes =
          !LockGrpc.SERVICE_NAME.equals(service) && !ElectionGrpc.SERVICE_NAME.equals(service);
      return hasCodes ? expected : expected.replaceFirst("^\\w+:", "UNKNOWN:");
    }

    private String expectedWithCode(CallerKind caller) {
      boolean isForAnybody = need == Need.NOTHING || need == Need.NO_FALSE_TOKEN;
      return switch (caller) {
        case NO_CREDENTIALS -> isForAnybody ? answer : NO_NAME;
        case WRONG_TOKEN, EXPIRED_TOKEN -> need == Need.NOTHING ? answer : BAD_TOKEN;
        case OUTDATED_TOKEN -> checksAuthRevision() ? OUTDATED : answer;
        case USER_WITHOUT_THE_RIGHT -> need.other.equals(need.holder) ? answer : DENIED;
        case USER_WITH_EXACTLY_THE_RIGHT, ROOT, CERTIFICATE_OF_THE_SAME_USER -> answer;
      };
    }

    /// As in etcd, only KV requests check the token's auth revision.
    private boolean checksAuthRevision() {
      return switch (need) {
        case READ, WRITE, READ_AND_WRITE -> true;
        case NO_FALSE_TOKEN -> KVGrpc.SERVICE_NAME.equals(method.getServiceName());
        case NOTHING, USER, TO_BE_SHOWN, ROOT -> false;
      };
    }

    boolean isServedAs(ApiForm form) {
      return switch (form) {
        case GRPC -> true;
        case JSON -> !GatewayPaths.of(method.getFullMethodName()).isEmpty();
      };
    }

    String with(String outcome) {
      String text = TextFormat.printer().emittingSingleLine(true).printToString(request);
      return "%s | %s | %s".formatted(method.getFullMethodName(), text, outcome);
    }
  }

  @TempDir private Path directory;
  private final Map<String, ManagedChannel> byCertificate = new TreeMap<>();
  private TestAuthority authority;
  private EmbeddedMember place;
  private int encryptedPort;
  private KvorumServer member;
  private ManagedChannel plain;
  private JsonChannel json;
  private JsonChannel jsonWithCertificate;

  /// Starts a member with a second port that does not require a client certificate.
  @BeforeEach
  void start() throws Exception {
    authority = new TestAuthority(directory.resolve("certificates"));
    TlsConfig.KeyPair own = authority.issue("server", "127.0.0.1");
    place = EmbeddedMember.in(directory, "alone");
    encryptedPort = Ports.free();
    member =
        place
            .builder(List.of(place))
            .listenClientUrls(
                URI.create("http://127.0.0.1:" + place.clientPort()),
                URI.create("https://127.0.0.1:" + encryptedPort))
            .clientTls(
                TlsOptions.of(own.certificate(), own.key())
                    .withTrustedCa(authority.certificate())
                    .withClientCertAuth(true))
            .jwtTokens(
                JwtOptions.of("HS256")
                    .withPrivateKey(Files.writeString(directory.resolve("secret"), SECRET)))
            .bcryptCost(4)
            .start();
    plain = connect(place.clientPort(), InsecureChannelCredentials.create());
    json = new JsonChannel(HttpClient.newHttpClient(), "127.0.0.1:" + place.clientPort(), "");
    jsonWithCertificate =
        new JsonChannel(
            HttpClient.newBuilder().sslContext(authority.contextOf("root")).build(),
            "127.0.0.1:" + encryptedPort,
            "s");
    AuthBlockingStub auth = AuthGrpc.newBlockingStub(plain);
    Permission below = may(READWRITE, "\0", "k");
    Permission above = may(READWRITE, "k\0", "\0");
    addUser(auth, "plain");
    addUser(auth, "reader", may(READ, "k", ""));
    addUser(auth, "other-reader", below, above, may(WRITE, "k", ""));
    addUser(auth, "writer", may(WRITE, "k", ""));
    addUser(auth, "other-writer", below, above, may(READ, "k", ""));
    addUser(auth, "owner", may(READWRITE, "\0", "\0"));
    for (String name : List.of("root", "deputy")) {
      addUser(auth, name);
      grant(auth, name, "root");
    }
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  @AfterEach
  void stop() {
    plain.shutdownNow();
    json.close();
    jsonWithCertificate.close();
    byCertificate.values().forEach(ManagedChannel::shutdownNow);
    member.close();
    assertThat(place.halts()).isEmpty();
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
  void everyMethod_calledByEverybody_answersOrRefusesAsDocumented(ApiForm form) throws Exception {
    List<Row> rows = Row.all().stream().filter(row -> row.isServedAs(form)).toList();
    boolean isJson = form == ApiForm.JSON;
    for (CallerKind caller : CallerKind.values()) {
      restore();
      List<String> outcomes = new ArrayList<>();
      List<String> expected = new ArrayList<>();
      for (Row row : rows) {
        outcomes.add(row.with(outcome(form, row, caller)));
        expected.add(
            row.with(
                isJson && caller == CallerKind.CERTIFICATE_OF_THE_SAME_USER
                    ? NOT_FOR_CERTIFICATES
                    : row.expected(caller)));
      }

      assertThat(outcomes).as("%s", caller).isEqualTo(expected);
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
      var _ = outcome(ApiForm.GRPC, Row.of(line), CallerKind.ROOT);
    }
  }

  private String outcome(ApiForm form, Row row, CallerKind caller) throws Exception {
    boolean hasCertificate = caller == CallerKind.CERTIFICATE_OF_THE_SAME_USER;
    Channel channel =
        switch (form) {
          case GRPC -> hasCertificate ? withCertificateOf(row.need.holder) : plain;
          case JSON -> hasCertificate ? jsonWithCertificate : json;
        };
    Metadata headers = new Metadata();
    switch (caller) {
      case NO_CREDENTIALS, CERTIFICATE_OF_THE_SAME_USER -> {}
      case WRONG_TOKEN -> headers.put(TOKEN, token("root", "another secret", NEVER));
      case EXPIRED_TOKEN -> headers.put(TOKEN, token("root", SECRET, LONG_AGO));
      case OUTDATED_TOKEN -> headers.put(TOKEN, token(row.need.holder, SECRET, NEVER, 1));
      case USER_WITHOUT_THE_RIGHT -> headers.put(TOKEN, token(row.need.other, SECRET, NEVER));
      case USER_WITH_EXACTLY_THE_RIGHT -> headers.put(TOKEN, token(row.need.holder, SECRET, NEVER));
      case ROOT -> headers.put(TOKEN, token("root", SECRET, NEVER));
    }
    return outcome(channel, row.method, headers, row.request);
  }

  /// Makes a call and returns its status, or [#OK] if there is a response.
  private static <Q, A> String outcome(
      Channel channel, MethodDescriptor<Q, A> method, Metadata headers, Message request)
      throws InterruptedException {
    try (OpenCall<Q, A> call = new OpenCall<>(channel, method, headers)) {
      @SuppressWarnings("unchecked") // the request was parsed for this method
      Q typed = (Q) request;
      call.send(typed);
      Optional<A> response = call.next();
      if (response.isEmpty()) {
        return call.end().getCode() + ": " + call.end().getDescription();
      }
      return response.get() instanceof WatchResponse watch && watch.getCanceled()
          ? inJava(watch.getCancelReason())
          : OK;
    }
  }

  private static String inJava(String reason) {
    return STATUS_IN_GO
        .matcher(reason)
        .replaceFirst(
            found ->
                found.group(1).replaceAll("(?<=[a-z])(?=[A-Z])", "_").toUpperCase(Locale.ROOT)
                    + ": ");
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
    TlsConfig.KeyPair own = authority.issue(user);
    ManagedChannel channel =
        connect(
            encryptedPort,
            TlsChannelCredentials.newBuilder()
                .trustManager(InsecureTrustManagerFactory.INSTANCE.getTrustManagers())
                .keyManager(own.certificate().toFile(), own.key().toFile())
                .build());
    byCertificate.put(user, channel);
    return channel;
  }

  @Test
  void methodsOfTheMember_listedByReflection_haveARow() throws Exception {
    Set<String> rows =
        Row.all().stream()
            .map(row -> row.method.getFullMethodName())
            .collect(Collectors.toCollection(TreeSet::new));

    assertThat(servedMethods()).isEqualTo(rows);
  }

  /// Returns the full names of all methods, as listed by server reflection.
  private Set<String> servedMethods() throws Exception {
    Set<String> methods = new TreeSet<>();
    try (OpenCall<ServerReflectionRequest, ServerReflectionResponse> reflection =
        new OpenCall<>(
            plain, ServerReflectionGrpc.getServerReflectionInfoMethod(), new Metadata())) {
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
}
