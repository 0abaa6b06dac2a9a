package io.kvorum.e2e.cluster;

import static org.awaitility.Awaitility.await;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.Ports;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Three members in processes of their own, without the simulated network between them. So a test
/// can connect to their peer ports, too.
public final class PlainCluster implements AutoCloseable {
  /// Keeps the leader in place on a slow machine. With the default, a sync or a pause of one second
  /// moves the leadership (raft-H3) or aborts a transfer. The first election and the one after a
  /// leader's exit do not wait for this timeout (decision 15).
  public static final String LONG_ELECTION_TIMEOUT = "--election-timeout=5000";

  static final int SIZE = 3;
  private static final int CALL_SECONDS = 60;
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final List<Member> members = new ArrayList<>();

  private PlainCluster() {}

  /// The name, files and ports of a member.
  ///
  /// @param directory contains its output in `server.log`, and its data
  public record Place(String name, Path directory, String peerUrl, int clientPort) {
    public static Place of(Path parent, String name) throws IOException {
      return of(parent, name, "http");
    }

    /// @param scheme `https` for a member that uses TLS for members and clients. It needs flags
    ///   about certificates, and reports its health at a URL of its own, without TLS
    static Place of(Path parent, String name, String scheme) throws IOException {
      return new Place(
          name,
          Files.createDirectory(parent.resolve(name)),
          scheme + "://127.0.0.1:" + Ports.free(),
          Ports.free());
    }

    private boolean isEncrypted() {
      return peerUrl.startsWith("https:");
    }

    /// The URL for clients.
    public String clientUrl() {
      return (isEncrypted() ? "https" : "http") + "://127.0.0.1:" + clientPort;
    }

    Path data() {
      return directory.resolve("data");
    }

    Path output() {
      return directory.resolve("server.log");
    }

    /// The member's entry in `--initial-cluster`.
    String entry() {
      return name + "=" + peerUrl;
    }

    /// Starts a server, and does not wait until it is healthy.
    ///
    /// @param flags further flags; of flags that are given twice, the last one counts
    ServerProcess spawn(String initialCluster, String... flags) throws IOException {
      return spawn(ServerKind.KVORUM.command(), initialCluster, flags);
    }

    /// Like [#spawn(String, String...)], for any program; see [ServerProcess].
    ServerProcess spawn(List<String> program, String initialCluster, String... flags)
        throws IOException {
      List<String> all =
          new ArrayList<>(List.of("--initial-cluster=" + initialCluster, LONG_ELECTION_TIMEOUT));
      all.addAll(List.of(flags));
      return spawn(program, Map.of(), all);
    }

    /// Starts a server without `--initial-cluster`, so that it has to find the other members.
    ServerProcess spawnDiscovering(Map<String, String> environment, List<String> flags)
        throws IOException {
      return spawn(ServerKind.KVORUM.command(), environment, flags);
    }

    private ServerProcess spawn(
        List<String> program, Map<String, String> environment, List<String> flags)
        throws IOException {
      List<String> all =
          new ArrayList<>(
              List.of(
                  "--name=" + name,
                  "--data-dir=" + data(),
                  "--listen-client-urls=" + clientUrl(),
                  "--advertise-client-urls=" + clientUrl(),
                  "--listen-peer-urls=" + peerUrl,
                  "--initial-advertise-peer-urls=" + peerUrl));
      if (isEncrypted()) {
        all.add("--listen-metrics-urls=http://127.0.0.1:" + Ports.free());
      }
      all.addAll(flags);
      return ServerProcess.spawn(program, directory, environment, clientPort, all);
    }
  }

  /// One member and a connection to it. Used by one thread.
  public static final class Member implements AutoCloseable {
    private final Place place;
    private final ManagedChannel channel;
    private ServerProcess process;

    /// Connects to the member.
    ///
    /// @param process runs at `place`; closing this object kills it
    Member(Place place, ServerProcess process) {
      this.place = place;
      this.process = process;
      this.channel =
          Grpc.newChannelBuilder(process.endpoint(), InsecureChannelCredentials.create()).build();
    }

    public Place place() {
      return place;
    }

    public ServerProcess process() {
      return process;
    }

    String endpoint() {
      return process.endpoint();
    }

    StatusResponse status() {
      return maintenance().status(StatusRequest.getDefaultInstance());
    }

    boolean leads() {
      StatusResponse status = status();
      return status.getLeader() == status.getHeader().getMemberId();
    }

    KVGrpc.KVBlockingStub kv() {
      return KVGrpc.newBlockingStub(channel)
          .withWaitForReady()
          .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    }

    MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
      return MaintenanceGrpc.newBlockingStub(channel)
          .withWaitForReady()
          .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    }

    /// The body of the answer to an HTTP GET on the client port, whatever its status.
    String page(String path) throws IOException, InterruptedException {
      return HTTP.send(
              HttpRequest.newBuilder(URI.create(process.plainUrl() + path)).build(),
              HttpResponse.BodyHandlers.ofString())
          .body();
    }

    ClusterGrpc.ClusterBlockingStub cluster() {
      return ClusterGrpc.newBlockingStub(channel)
          .withWaitForReady()
          .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    }

    /// Waits until this member leads, asking whichever of `members` leads to transfer the
    /// leadership. A single request is not enough, because the leader abandons a transfer if the
    /// target needs more than an election timeout to catch up.
    void takeLeadership(List<Member> members) {
      MoveLeaderRequest request =
          MoveLeaderRequest.newBuilder().setTargetID(status().getHeader().getMemberId()).build();
      await(place.name() + " leads")
          .atMost(Duration.ofMinutes(2))
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(
              () -> {
                for (Member member : members) {
                  if (member.leads()) {
                    var _ = member.maintenance().moveLeader(request);
                    return leads();
                  }
                }
                return false;
              });
    }

    /// Starts the member again after its process has ended, and waits until it is healthy.
    void startAgain() throws IOException {
      process = process.again();
    }

    /// Starts another program with the member's data after its process has ended. The flags replace
    /// the previous ones. Does not wait until the member is healthy.
    void startAs(List<String> program, String... flags) throws IOException {
      process = place.spawn(program, place.entry(), flags); // the data names the other members
    }

    @Override
    public void close() {
      channel.shutdownNow();
      process.close();
    }
  }

  /// Starts `n0`, `n1` and `n2` below `directory`, and waits until all are healthy.
  ///
  /// @param flags further flags for all members
  static PlainCluster start(Path directory, String... flags) throws IOException {
    return start(ServerKind.KVORUM.command(), directory, flags);
  }

  /// Like [#start(Path, String...)], for any program; see [ServerProcess].
  static PlainCluster start(List<String> program, Path directory, String... flags)
      throws IOException {
    List<Place> places = new ArrayList<>();
    for (int i = 0; i < SIZE; i++) {
      places.add(Place.of(directory, "n" + i));
    }
    return start(program, places, _ -> flags);
  }

  /// Starts a member at each place, and waits until all are healthy.
  ///
  /// @param flags the further flags of each member
  public static PlainCluster start(
      List<String> program, List<Place> places, Function<Place, String[]> flags)
      throws IOException {
    PlainCluster cluster = new PlainCluster();
    try {
      for (Place place : places) {
        String founders = founders(places);
        cluster.members.add(new Member(place, place.spawn(program, founders, flags.apply(place))));
      }
      for (Member member : cluster.members) {
        member.process().awaitHealthy();
      }
      return cluster;
    } catch (IOException e) {
      cluster.close();
      throw e;
    }
  }

  /// The value of `--initial-cluster` for these members.
  static String founders(List<Place> places) {
    return String.join(",", places.stream().map(Place::entry).toList());
  }

  /// The value of `--initial-cluster` for the members of this cluster.
  String founders() {
    return founders(members.stream().map(Member::place).toList());
  }

  public List<Member> members() {
    return List.copyOf(members);
  }

  Member leader() {
    return members.stream()
        .filter(Member::leads)
        .findFirst()
        .orElseThrow(() -> new AssertionError("nobody leads"));
  }

  /// The members that are not the leader.
  List<Member> followers() {
    Member leader = leader();
    return members.stream().filter(member -> member != leader).toList();
  }

  @Override
  public void close() {
    members.forEach(Member::close);
  }
}
