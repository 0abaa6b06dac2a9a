package io.kvorum.server.member.bootstrap;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Identity;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Discovers the initial members through a discovery service: another cluster in which they all
/// register under the same token.
///
/// ```
/// /_etcd/registry/<token>/_config/size       number of members
/// /_etcd/registry/<token>/members/<hex id>   name=url[,name=url]
/// ```
///
/// The first members to register form the cluster, and later ones are rejected. Failed requests are
/// retried indefinitely with exponential backoff.
final class V3Discovery {
  private static final Logger log = LoggerFactory.getLogger(V3Discovery.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(300);
  private static final int MAX_BACKOFF_EXPONENT = 8;

  private final Identity identity;
  private final String root;
  private final String selfKey;
  private final RpcClient client;

  private V3Discovery(Identity identity, Discovery.Registry registry, RpcClient client) {
    MemberId self =
        MemberIds.computeMemberId(
            MemberIds.sortedUrls(identity.advertisedUrls().peerUrls()), registry.token());
    this.identity = identity;
    this.root = "/_etcd/registry/" + registry.token();
    this.selfKey = membersPrefix() + self;
    this.client = client;
  }

  /// Registers this member and returns the cluster once enough members have registered.
  ///
  /// @throws DiscoveryException if the token is unknown, the cluster is full, or a registration is
  ///   invalid
  static InitialCluster join(Identity identity, Discovery.Registry registry)
      throws DiscoveryException {
    try (RpcClient client = DiscoveryClientFactory.create(registry.service(), builder -> {})) {
      return new V3Discovery(identity, registry, client).join();
    }
  }

  private InitialCluster join() throws DiscoveryException {
    int size = fetchClusterSize();
    checkNotFull(fetchMembers(), size);
    String entry = identity.cluster().toString();
    withRetries("register self", () -> client.kv().put(selfKey, entry));
    log.atInfo().addKeyValue("key", selfKey).log("register itself successfully");
    List<KeyValue> members = awaitMembers(size);
    checkNotFull(members, size);
    return toInitialCluster(members.subList(0, size));
  }

  private String membersPrefix() {
    return root + "/members/";
  }

  private int fetchClusterSize() throws DiscoveryException {
    List<KeyValue> kvs =
        withRetries("cluster size", () -> client.kv().get(root + "/_config/size")).getKvsList();
    if (kvs.isEmpty()) {
      throw new DiscoveryException("discovery: size key not found");
    }
    String value = kvs.getFirst().getValue().toStringUtf8();
    if (!value.matches("\\+?[0-9]{1,9}") || Integer.parseInt(value) == 0) {
      throw new DiscoveryException("discovery: size key is bad");
    }
    return Integer.parseInt(value);
  }

  /// Returns the registered members in registration order.
  private List<KeyValue> fetchMembers() throws DiscoveryException {
    return withRetries("members", () -> client.kv().get(Get.prefix(membersPrefix())))
        .getKvsList()
        .stream()
        .sorted(Comparator.comparingLong(KeyValue::getCreateRevision))
        .toList();
  }

  private void checkNotFull(List<KeyValue> members, int size) throws DiscoveryException {
    boolean includesSelf =
        members.stream()
            .limit(size)
            .anyMatch(member -> member.getKey().toStringUtf8().equals(selfKey));
    if (!includesSelf && members.size() >= size) {
      throw new DiscoveryException("discovery: cluster is full");
    }
  }

  private List<KeyValue> awaitMembers(int size) throws DiscoveryException {
    int lastCount = -1;
    while (true) {
      List<KeyValue> members = fetchMembers();
      if (members.size() >= size) {
        return members;
      }
      if (members.size() != lastCount) {
        lastCount = members.size();
        log.atInfo()
            .addKeyValue("cluster-size", size)
            .addKeyValue("found-peers", lastCount)
            .log("waiting for peers from discovery service");
      }
      ClusterJoiner.sleep(POLL_INTERVAL);
    }
  }

  private InitialCluster toInitialCluster(List<KeyValue> members) throws DiscoveryException {
    String value =
        members.stream()
            .map(member -> member.getValue().toStringUtf8().strip())
            .collect(Collectors.joining(","));
    Optional<InitialCluster> cluster = identity.cluster().withMembers(value);
    if (cluster.isEmpty()) {
      throw new DiscoveryException("discovery: invalid peer URL");
    }
    if (cluster.get().members().size() != members.size()) {
      throw new DiscoveryException("discovery cluster " + value + " has duplicate name");
    }
    return cluster.get();
  }

  private interface Call<T> extends Supplier<CompletableFuture<T>> {}

  /// Retries a call until it succeeds. All calls made here are idempotent.
  private static <T> T withRetries(String step, Call<T> call) throws DiscoveryException {
    for (int failures = 1; ; failures++) {
      try {
        return call.get().join();
      } catch (CompletionException e) {
        if (!(e.getCause() instanceof RpcException)) {
          throw e;
        }
        Duration backoff = Duration.ofSeconds(1L << Math.min(failures, MAX_BACKOFF_EXPONENT));
        log.atWarn()
            .addKeyValue("reason", step)
            .addKeyValue("backoff", backoff)
            .addKeyValue("error", String.valueOf(e.getCause().getMessage()))
            .log("retry connecting to discovery service");
        ClusterJoiner.sleep(backoff);
      }
    }
  }
}
