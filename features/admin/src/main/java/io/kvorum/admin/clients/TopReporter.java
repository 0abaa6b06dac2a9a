package io.kvorum.admin.clients;

import io.kvorum.proto.admin.ClientLoad;
import io.kvorum.proto.admin.MemberLoad;
import io.kvorum.proto.admin.TopResponse;
import io.kvorum.replica.peer.PeerBroadcaster.MemberResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Builds this member's report for `Top`, and merges the reports of all members. Thread-safe.
final class TopReporter {
  /// The number of clients, and of prefixes, in one member's report. It is more than a caller can
  /// ask for, because a client that spreads its load over all members can rank higher in the
  /// cluster than on any one of them.
  private static final int MAX_SOURCES_PER_MEMBER = LoadWindow.SKETCH_CAPACITY;

  private final LoadRecorder recorder;
  private final Supplier<MemberLoad.Builder> gauges;
  private final Executor executor;

  /// @param gauges supplies this member's figures that do not depend on the window
  /// @param executor merges the figures of the event loops
  TopReporter(LoadRecorder recorder, Supplier<MemberLoad.Builder> gauges, Executor executor) {
    this.recorder = recorder;
    this.gauges = gauges;
    this.executor = executor;
  }

  /// Returns the response that a cluster of only this member would give.
  CompletableFuture<TopResponse> report() {
    List<CompletableFuture<LoadSummary>> loops = recorder.summarize();
    return CompletableFuture.allOf(loops.toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(
            done -> {
              LoadSummary summary = new LoadSummary();
              loops.forEach(loop -> summary.addAll(loop.join()));
              return TopResponse.newBuilder()
                  .addMembers(gauges.get().setLoad(summary.total()))
                  .addAllClients(summary.busiestClients(MAX_SOURCES_PER_MEMBER))
                  .addAllPrefixes(summary.busiestPrefixes(MAX_SOURCES_PER_MEMBER))
                  .build();
            },
            executor);
  }

  static TopResponse.Builder merge(List<MemberResponse<TopResponse>> reports, int limit) {
    TopResponse.Builder response = TopResponse.newBuilder();
    LoadSummary summary = new LoadSummary();
    for (MemberResponse<TopResponse> member : reports) {
      TopResponse report = member.response().orElse(TopResponse.getDefaultInstance());
      MemberLoad.Builder load = response.addMembersBuilder();
      report.getMembersList().forEach(load::mergeFrom);
      load.setMember(member.ref()).setReachable(member.response().isPresent());
      for (ClientLoad client : report.getClientsList()) {
        summary.addClient(
            new ClientKey(client.getHost(), client.getPrincipal(), client.getUserAgent()),
            client.getLoad());
      }
      report
          .getPrefixesList()
          .forEach(prefix -> summary.addPrefix(prefix.getPrefix(), prefix.getLoad()));
    }
    return response
        .setWindowMillis(LoadWindow.LENGTH.toMillis())
        .addAllClients(summary.busiestClients(limit))
        .addAllPrefixes(summary.busiestPrefixes(limit));
  }
}
