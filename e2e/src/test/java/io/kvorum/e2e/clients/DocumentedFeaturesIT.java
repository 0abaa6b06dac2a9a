package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.kvorum.embedded.TestCluster;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.lock.LockGrpc;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Checks the "Supported APIs" table in `docs/reference/etcd.md` against a running server.
class DocumentedFeaturesIT {
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");
  private static final List<ServiceDescriptor> API =
      List.of(
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          ElectionGrpc.getServiceDescriptor());

  /// A message with an empty field 1, which Watch treats as a create request. An empty message
  /// would get no response there.
  private static final byte[] EMPTY_FIELD = {0x0a, 0x00};

  /// A message with a one-byte field 1. Election treats it as a name that no lock uses, so the
  /// calls do not block.
  private static final byte[] NAME = {0x0a, 0x01, 'e'};

  /// Returns the table's entry for each service, method and path.
  private static Map<String, String> documented() throws Exception {
    Map<String, String> documentedSupport = new TreeMap<>();
    Path page = Path.of(System.getProperty("kvorum.root", "."), "docs/reference/etcd.md");
    for (String line : Files.readAllLines(page)) {
      String[] cells = line.split(" *\\| *", -1);
      if (cells.length == 5 && cells[3].matches("yes|no")) {
        Matcher code = CODE.matcher(cells[2]);
        while (code.find()) {
          documentedSupport.put(code.group(1), cells[3]);
        }
      }
    }
    return documentedSupport;
  }

  @Test
  void everyMethodAndPath_whenCalled_isSupportedAsDocumented() throws Exception {
    Map<String, String> documentedSupport = documented();
    Map<String, String> expected = new TreeMap<>();
    Map<String, String> found = new TreeMap<>();

    try (TestCluster kvorum = TestCluster.start()) {
      URI endpoint = kvorum.endpoints().getFirst();
      ManagedChannel channel =
          Grpc.newChannelBuilder(endpoint.getAuthority(), InsecureChannelCredentials.create())
              .build();
      for (ServiceDescriptor service : API) {
        for (MethodDescriptor<?, ?> method : service.getMethods()) {
          String name = method.getFullMethodName();
          expected.put(
              name, documentedSupport.getOrDefault(name, documentedSupport.get(service.getName())));
          found.put(name, isImplemented(channel, method) ? "yes" : "no");
        }
      }
      channel.shutdownNow();
      for (String path : documentedSupport.keySet()) {
        if (path.startsWith("/")) {
          expected.put(path, documentedSupport.get(path));
          found.put(path, isServed(endpoint, path) ? "yes" : "no");
        }
      }
    }

    assertThat(found).isEqualTo(expected);
  }

  /// Returns whether the server implements the method. Sends bytes that are a valid request for
  /// every method.
  private static boolean isImplemented(ManagedChannel channel, MethodDescriptor<?, ?> method) {
    ClientCall<InputStream, InputStream> call =
        channel.newCall(
            method.toBuilder(new Bytes(), new Bytes()).build(),
            CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
    CompletableFuture<Status.Code> outcome = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(InputStream message) {
            outcome.complete(Status.Code.OK);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            outcome.complete(status.getCode());
          }
        },
        new Metadata());
    call.request(1);
    boolean isElection = ElectionGrpc.SERVICE_NAME.equals(method.getServiceName());
    call.sendMessage(new ByteArrayInputStream(isElection ? NAME : EMPTY_FIELD));
    call.halfClose();
    return outcome.join() != Status.Code.UNIMPLEMENTED;
  }

  private static boolean isServed(URI endpoint, String path) throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(endpoint.resolve(path));
    if (path.startsWith("/v3/")) {
      request.POST(HttpRequest.BodyPublishers.ofString("{}"));
    }
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode() != 404;
    }
  }

  private static final class Bytes implements MethodDescriptor.Marshaller<InputStream> {
    @Override
    public InputStream stream(InputStream bytes) {
      return bytes;
    }

    @Override
    public InputStream parse(InputStream bytes) {
      return bytes;
    }
  }
}
