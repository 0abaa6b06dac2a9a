package io.kvorum.standby;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toCollection;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.proto.standby.StandbyStatus.Comparison;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Compares the pages of one verification with every voting member of the source.
///
/// A standby copies from one member, and a comparison with that member cannot show that its data is
/// wrong. If a value has rotted on member `a`, while `b` and `c` have the right one, a promotion
/// would make the rotten value the only one. So each page is also read from every endpoint, at the
/// same revision. The reads are linearizable, so a member that lags catches up before it responds.
///
/// A member that fails to respond is left out for the rest of the pass. A promotion therefore needs
/// two things: no member differs, and a majority of the voters is equal. The members that were left
/// out are then a minority, whatever they have.
///
/// A difference does not stop the standby, because it does not say which side is right.
final class MemberComparison {
  /// How long a page waits for the other members once a majority has responded. The standby does
  /// not follow its source meanwhile, so a member that is down adds this much lag to each pass. A
  /// much shorter time would leave out members that are merely busy.
  private static final Duration STRAGGLER_TIMEOUT = Duration.ofSeconds(1);

  private final SourceCluster source;
  private final long clusterId;
  private final Set<Long> voters;
  private final Set<Long> different = new TreeSet<>();

  /// The endpoints at which all pages so far were equal.
  private List<Endpoint> remaining;

  /// @param memberId the member that has served the earlier pages, if there were any
  private record Endpoint(RpcClient client, OptionalLong memberId) {}

  private record Read(Endpoint endpoint, CompletableFuture<RangeResponse> response) {}

  MemberComparison(SourceCluster source, SourceMembers members) {
    MemberListResponse list = source.call(source.client().members().list());
    this.source = source;
    this.clusterId = list.getHeader().getClusterId();
    this.voters =
        list.getMembersList().stream()
            .filter(member -> !member.getIsLearner())
            .map(Member::getID)
            .collect(toCollection(TreeSet::new));
    this.remaining =
        voters.size() == 1
            ? List.of()
            : members.clients().stream().map(it -> new Endpoint(it, OptionalLong.empty())).toList();
  }

  /// Compares a page that has been found equal on the member that the standby follows. Returns
  /// false if the source has compacted the revision since, in which case the page does not count.
  boolean compare(Get page, long revision, List<KeyValue> expected) {
    List<Read> reads =
        remaining.stream()
            .map(it ->
                new Read(
                    it, SourceCluster.requestPage(it.client(), page.revision(revision), expected)))
            .toList();
    await(reads);
    if (reads.stream().anyMatch(MemberComparison::isCompacted) && !source.retains(revision)) {
      reads.forEach(read -> read.response().cancel(false));
      return false;
    }
    List<Endpoint> equal = new ArrayList<>();
    for (Read read : reads) {
      read.response().cancel(false);
      OptionalLong voter = responder(read);
      if (voter.isEmpty()) {
        continue;
      }
      if (read.response().join().getKvsList().equals(expected)) {
        equal.add(new Endpoint(read.endpoint().client(), voter));
      } else {
        different.add(voter.getAsLong());
      }
    }
    remaining = equal;
    return true;
  }

  /// Waits until every read has finished, or for [#STRAGGLER_TIMEOUT] after a majority has
  /// responded.
  private void await(List<Read> reads) {
    CompletableFuture<Boolean> all =
        CompletableFuture.allOf(
                reads.stream().map(Read::response).toArray(CompletableFuture<?>[]::new))
            .handle((result, failure) -> true);
    Duration waited = Duration.ZERO;
    while (!source.awaitBriefly(all) && waited.compareTo(STRAGGLER_TIMEOUT) < 0) {
      Set<Long> responders = new TreeSet<>(different);
      reads.forEach(read -> responder(read).ifPresent(responders::add));
      if (isMajority(responders.size(), voters.size())) {
        waited = waited.plus(StepProposer.POLL_INTERVAL);
      }
    }
  }

  private static boolean isCompacted(Read read) {
    return read.response()
        .handle((page, failure) -> SourceCluster.isCompacted(failure))
        .getNow(false);
  }

  /// Returns the ID of the voter that has served a page, or empty if the read does not count. It
  /// does not if it has failed or is unfinished, if the endpoint leads to another cluster, as it
  /// can after a cutover, or if another member served the earlier pages, as can happen behind a
  /// load balancer.
  private OptionalLong responder(Read read) {
    if (!read.response().isDone() || read.response().isCompletedExceptionally()) {
      return OptionalLong.empty();
    }
    ResponseHeader header = read.response().join().getHeader();
    long id = header.getMemberId();
    return header.getClusterId() == clusterId
            && voters.contains(id)
            && read.endpoint().memberId().orElse(id) == id
        ? OptionalLong.of(id)
        : OptionalLong.empty();
  }

  /// Returns the result of a complete pass.
  Comparison result() {
    Set<Long> equal = new TreeSet<>(voters.size() == 1 ? voters : Set.of());
    remaining.forEach(endpoint -> endpoint.memberId().ifPresent(equal::add));
    return Comparison.newBuilder()
        .setVoters(voters.size())
        .addAllEqual(equal)
        .addAllDifferent(different)
        .build();
  }

  /// Describes the members that differ from the standby, if there are any.
  static Optional<String> findDifference(Comparison result) {
    if (result.getDifferentCount() == 0) {
      return Optional.empty();
    }
    return Optional.of(
        ("the source's members contradict each other: the standby's keys are equal to those of %s,"
                + " and differ from those of %s. Save a backup of each member, find out which have"
                + " the wrong data, and replace those. If the standby has copied the wrong data, create a new standby")
            .formatted(describe(result.getEqualList()), describe(result.getDifferentList())));
  }

  /// Describes the shortfall, unless the standby's keys were found equal on a majority of the
  /// voters.
  static Optional<String> findMissingMajority(Comparison result) {
    if (isMajority(result.getEqualCount(), result.getVoters())) {
      return Optional.empty();
    }
    return Optional.of(
        ("the standby's keys could be compared with only %d of the source's %d voting members, which"
                + " is not a majority. List every member in --standby-of, and check that the standby can reach each of them")
            .formatted(result.getEqualCount(), result.getVoters()));
  }

  private static boolean isMajority(int members, int voters) {
    return members > voters / 2;
  }

  private static String describe(List<Long> memberIds) {
    return memberIds.stream().map(Long::toHexString).collect(joining(", ", "[", "]"));
  }
}
