package io.kvorum.benchmarks.kubernetes;

import static io.kvorum.common.PortReservations.loopbackPort;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import io.kvorum.benchmarks.RunInfo;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Polling;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/// A real `kube-apiserver` from the `PATH`, without the rest of Kubernetes, and a blocking client
/// that calls it as an administrator.
public final class ApiServer implements AutoCloseable {
  private static final OptionalProgram PROGRAM =
      OptionalProgram.onPath("kube-apiserver", "install conda-forge's kubernetes-server");

  private static final String HOST = "127.0.0.1";
  private static final int TIMEOUT_MILLIS = 30_000;

  private final String token = UUID.randomUUID().toString();
  private final SSLSocketFactory sockets;
  private final ServerProcess process;

  /// Starts the process, without waiting until it is ready.
  ///
  /// @param directory receives its credentials and its log
  /// @param storeUrl the client URL of a member
  public ApiServer(Path directory, String storeUrl) throws IOException {
    CertificateFiles tls =
        new TestCertificateAuthority("kubernetes").issueTo(directory, "kube-apiserver", HOST);
    Path tokens =
        Files.writeString(directory.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
    int port = loopbackPort();
    sockets = trusting(tls.trustedCas());
    process =
        ServerProcess.spawn(
            List.of(PROGRAM.require().toString()),
            directory,
            Map.of(),
            port,
            List.of(
                "--etcd-servers=" + storeUrl,
                "--bind-address=" + HOST,
                "--advertise-address=" + HOST,
                "--endpoint-reconciler-type=none", // it rejects a loopback address
                "--secure-port=" + port,
                "--tls-cert-file=" + tls.certificate(),
                "--tls-private-key-file=" + tls.key(),
                "--token-auth-file=" + tokens,
                "--authorization-mode=RBAC",
                "--service-account-issuer=https://" + HOST,
                "--service-account-key-file=" + tls.certificate(),
                "--service-account-signing-key-file=" + tls.key(),
                "--service-cluster-ip-range=10.96.0.0/24"));
  }

  private static SSLSocketFactory trusting(Path caFile) throws IOException {
    try (InputStream pem = Files.newInputStream(caFile)) {
      KeyStore cas = KeyStore.getInstance(KeyStore.getDefaultType());
      cas.load(null, null);
      cas.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(cas);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot trust " + caFile, e);
    }
  }

  /// Returns what the program calls itself, such as `Kubernetes v1.34.3`.
  public static String version() throws IOException {
    return RunInfo.readFirstLine(PROGRAM.require().toString(), "--version");
  }

  /// Waits until it is ready, and has created the default namespace.
  public void awaitReady() {
    for (String path : List.of("/readyz", "/api/v1/namespaces/default")) {
      Polling.await(path + " of the API server that logs to " + process.logFile())
          .failFast(() -> !process.isAlive())
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(() -> !get(path).isEmpty());
    }
  }

  public long pid() {
    return process.pid();
  }

  /// Returns the body of a successful response.
  public String get(String path) throws IOException {
    return bodyOf(connect(path));
  }

  /// Creates an object in the collection at `path`.
  public void create(String path, String json) throws IOException {
    HttpsURLConnection connection = connect(path);
    connection.setDoOutput(true);
    connection.setRequestProperty("Content-Type", "application/json");
    try (OutputStream body = connection.getOutputStream()) {
      body.write(json.getBytes(UTF_8));
    }
    var _ = bodyOf(connection);
  }

  /// Returns the path of each resource that can be watched, and therefore has a cache.
  public List<String> watchableResources() throws IOException {
    List<String> groups = new ArrayList<>(List.of("/api/v1"));
    for (Struct group : objectsAt("/apis", "groups")) {
      Struct preferred = group.getFieldsOrThrow("preferredVersion").getStructValue();
      groups.add("/apis/" + preferred.getFieldsOrThrow("groupVersion").getStringValue());
    }
    List<String> paths = new ArrayList<>();
    for (String group : groups) {
      for (Struct resource : objectsAt(group, "resources")) {
        if (resource.getFieldsOrThrow("verbs").getListValue().getValuesList().stream()
            .anyMatch(verb -> verb.getStringValue().equals("watch"))) {
          paths.add(group + "/" + resource.getFieldsOrThrow("name").getStringValue());
        }
      }
    }
    return paths;
  }

  private List<Struct> objectsAt(String path, String field) throws IOException {
    Struct.Builder document = Struct.newBuilder();
    JsonFormat.parser().merge(get(path), document);
    return document.getFieldsOrThrow(field).getListValue().getValuesList().stream()
        .map(Value::getStructValue)
        .toList();
  }

  /// Unlike `HttpClient`, this involves no other thread, whose wake-ups would add to the latency.
  private HttpsURLConnection connect(String path) throws IOException {
    URI uri = URI.create("https://" + process.endpoint() + path);
    HttpsURLConnection connection = (HttpsURLConnection) uri.toURL().openConnection();
    connection.setSSLSocketFactory(sockets);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    connection.setRequestProperty("Accept", "application/json");
    connection.setRequestProperty("Authorization", "Bearer " + token);
    return connection;
  }

  private static String bodyOf(HttpsURLConnection connection) throws IOException {
    try (InputStream body = connection.getInputStream()) { // throws for an error status
      return new String(body.readAllBytes(), UTF_8);
    }
  }

  @Override
  public void close() {
    process.close();
  }
}
