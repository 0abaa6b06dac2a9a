package io.kvorum.admin.clients;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.proto.admin.ClientLoad;
import io.kvorum.proto.admin.PrefixLoad;
import io.kvorum.proto.health.Load;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Adds up the load of several buckets, event loops or members, and ranks its sources. Not
/// thread-safe.
final class LoadSummary {
  private static final Comparator<Load> BUSIEST_FIRST =
      Comparator.<Load>comparingLong(load -> load.getReads() + load.getWrites() + load.getOther())
          .thenComparingLong(load -> load.getReceivedBytes() + load.getSentBytes())
          .reversed();

  private final Map<ClientKey, Load> clients = new TreeMap<>();
  private final Map<ByteString, Load> prefixes = new TreeMap<>(KEY_ORDER);
  private Load total = Load.getDefaultInstance();

  void addTotal(Load load) {
    total = sum(total, load);
  }

  void addClient(ClientKey client, Load load) {
    clients.merge(client, load, LoadSummary::sum);
  }

  void addPrefix(ByteString prefix, Load load) {
    prefixes.merge(prefix, load, LoadSummary::sum);
  }

  void addAll(LoadSummary other) {
    addTotal(other.total);
    other.clients.forEach(this::addClient);
    other.prefixes.forEach(this::addPrefix);
  }

  Load total() {
    return total;
  }

  List<ClientLoad> busiestClients(int limit) {
    return busiest(clients, limit)
        .map(entry ->
            ClientLoad.newBuilder()
                .setHost(entry.getKey().host())
                .setPrincipal(entry.getKey().principal())
                .setUserAgent(entry.getKey().userAgent())
                .setLoad(entry.getValue())
                .build())
        .toList();
  }

  List<PrefixLoad> busiestPrefixes(int limit) {
    return busiest(prefixes, limit)
        .map(entry ->
            PrefixLoad.newBuilder().setPrefix(entry.getKey()).setLoad(entry.getValue()).build())
        .toList();
  }

  private static <K> Stream<Map.Entry<K, Load>> busiest(Map<K, Load> loads, int limit) {
    return loads.entrySet().stream()
        .filter(entry -> !entry.getValue().equals(Load.getDefaultInstance()))
        .sorted(Map.Entry.comparingByValue(BUSIEST_FIRST))
        .limit(limit);
  }

  private static Load sum(Load first, Load second) {
    return Load.newBuilder()
        .setReads(first.getReads() + second.getReads())
        .setWrites(first.getWrites() + second.getWrites())
        .setOther(first.getOther() + second.getOther())
        .setReceivedBytes(first.getReceivedBytes() + second.getReceivedBytes())
        .setSentBytes(first.getSentBytes() + second.getSentBytes())
        .build();
  }
}
