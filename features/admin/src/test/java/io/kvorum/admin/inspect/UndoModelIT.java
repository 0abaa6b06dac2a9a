package io.kvorum.admin.inspect;

import static io.kvorum.admin.inspect.UndoClient.actions;
import static io.kvorum.admin.inspect.UndoClient.all;
import static io.kvorum.admin.inspect.UndoClient.at;
import static io.kvorum.admin.inspect.UndoClient.bytes;
import static io.kvorum.admin.inspect.UndoClient.end;
import static io.kvorum.admin.inspect.UndoClient.putRequest;
import static io.kvorum.admin.inspect.UndoClient.rollbackOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.kvorum.admin.AdminFeature;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.KeyVersion;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ValueOptions;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares History, Diff and Rollback with a list of all changes, over a random history that
/// includes compactions, purges, and the rollbacks' own writes (spec/admin.md §4).
@Tag("slow")
class UndoModelIT {
  private static final int ROUNDS = 200;
  private static final int MAX_TXN_OPS = 4;
  private static final List<String> PREFIXES = List.of("", "a/", "b/", "c/", "d/", "a/1");
  private static final List<String> KEYS =
      Stream.of("a/", "b/", "c/", "d/")
          .flatMap(prefix -> Stream.of("", "1", "10", "2").map(name -> prefix + name))
          .toList();
  private static final List<String> VALUES =
      List.of("", "x", "y", "x".repeat(3_000), "y".repeat(3_000), "z".repeat(40_000));
  private static final ValueOptions CONTENT =
      ValueOptions.newBuilder().setMaxBytes(1 << 20).build();

  private record Entry(String value, long lease, long modRevision) {}

  private record Change(String key, long revision, String user, Optional<Entry> entry) {}

  /// A selector, and the keys that it matches.
  private record Selector(KeySelector message, Predicate<String> matches) {
    boolean isByAuthor(Change change) {
      return message.getAuthor().isEmpty() || message.getAuthor().equals(change.user());
    }
  }

  /// The revisions `(after, last]`.
  private record Interval(long after, long last) {}

  private record User(
      String name, UndoClient client, Predicate<String> reads, Predicate<String> writes) {}

  private final Random random = new Random(38);
  private final List<Change> changes = new ArrayList<>();
  private final List<Long> leases = new ArrayList<>();
  private final Set<String> outcomes = new TreeSet<>();
  private long revision = 1;
  private long compactRevision;
  private long retainedRevision;

  @Test
  void randomHistory_inspectedAndRolledBack_matchesModel(@TempDir Path directory) throws Exception {
    EmbeddedMember embedded = EmbeddedMember.in(directory, "alone");
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", embedded.clientPort(), InsecureChannelCredentials.create())
            .build();
    try (KvorumServer _ =
        embedded
            .builder(List.of(embedded))
            .features(List.of(new AdminFeature()))
            .set("max-txn-ops", String.valueOf(MAX_TXN_OPS))
            .set("bcrypt-cost", "4")
            .start()) {
      enableAuth(channel);
      User root = new User("root", login(channel, "root"), _ -> true, _ -> true);
      User alice =
          new User(
              "alice",
              login(channel, "alice"),
              key -> key.matches("[acd]/.*"),
              key -> key.matches("[abd]/.*"));

      for (int round = 0; round < ROUNDS; round++) {
        for (int i = random.nextInt(8); i >= 0; i--) {
          writeRandomly(root.client());
          if (random.nextInt(3) == 0) {
            String key = pick(KEYS.stream().filter(alice.writes()).toList());
            String value = pick(VALUES);
            revision = alice.client().put(key, value);
            changes.add(
                new Change(key, revision, "alice", Optional.of(new Entry(value, 0, revision))));
          }
        }
        User user = random.nextBoolean() ? root : alice;
        checkOlderRevisionIsRefused(user);
        checkHistory(user, randomSelector(user));
        checkDiff(user, randomSelector(user));
        checkRollback(user, randomSelector(user));
        for (String directoryName : List.of("a/", "b/", "c/", "d/")) {
          assertThat(root.client().get(directoryName, 0)).isEqualTo(values(directoryName));
        }
      }
    } finally {
      channel.shutdownNow();
    }

    assertThat(outcomes)
        .contains(
            "REVERT",
            "RESTORE",
            "DELETE",
            "APPLIED",
            "SKIPPED_LEASED",
            "SKIPPED_DENIED",
            "SKIPPED_CHANGED",
            "CONFLICT",
            "compacted",
            "ABORTED",
            "atomic",
            "split");
    assertThat(embedded.exitCodes()).isEmpty();
  }

  private Selector randomSelector(User user) {
    KeySelector.Builder message = KeySelector.newBuilder();
    Predicate<String> matches = _ -> false;
    for (int i = random.nextInt(3); i >= 0; i--) {
      switch (random.nextInt(4)) {
        case 0 -> {
          String key = pick(KEYS.stream().filter(user.reads()).toList());
          message.addKeys(bytes(key));
          matches = matches.or(key::equals);
        }
        case 1 -> {
          String glob = pick(List.of("*/1", "a/1*", "?/?", "*0", "d\\/*"));
          message.addGlobs(bytes(glob));
          matches = matches.or(key -> key.matches(glob.replace("?", ".").replace("*", ".*")));
        }
        default -> {
          String prefix =
              pick(PREFIXES.stream().filter(p -> p.isEmpty() || user.reads().test(p)).toList());
          message.addPrefixes(bytes(prefix));
          matches = matches.or(key -> key.startsWith(prefix));
        }
      }
    }
    message
        .setAuthor(pick(List.of("", "", "", "root", "alice")))
        .setOnlyDeleted(random.nextInt(5) == 0);
    return new Selector(message.build(), matches.and(user.reads()));
  }

  /// Returns the revisions of a key that the selector undoes in `(after, last]`.
  private Optional<Interval> selected(Selector selector, String key, long after, long last) {
    Optional<Interval> interval = Optional.of(new Interval(after, last));
    if (!selector.message().getAuthor().isEmpty()) {
      List<Change> run =
          changesOf(key).stream()
              .filter(change -> change.revision() > after && change.revision() <= last)
              .dropWhile(change -> !selector.isByAuthor(change))
              .takeWhile(selector::isByAuthor)
              .toList();
      interval =
          run.stream()
              .findFirst()
              .map(newest -> new Interval(run.getLast().revision() - 1, newest.revision()));
    }
    return interval.filter(it ->
        selector.matches().test(key)
            && !(selector.message().getOnlyDeleted() && entryAt(key, it.last()).isPresent()));
  }

  /// Returns a key's changes, newest first.
  private List<Change> changesOf(String key) {
    return changes.reversed().stream().filter(change -> change.key().equals(key)).toList();
  }

  private void writeRandomly(UndoClient root) {
    switch (random.nextInt(20)) {
      case 0 -> leases.add(root.grant(3_600));
      case 1 -> {
        if (!leases.isEmpty()) {
          long lease = leases.removeFirst();
          var _ =
              LeaseGrpc.newBlockingStub(root.channel())
                  .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
          recordDeletes(key -> Objects.requireNonNull(stateAt(revision).get(key)).lease() == lease);
        }
      }
      case 2 -> {
        long next = Math.max(compactRevision, revision - random.nextInt(10));
        if (next > compactRevision) {
          var _ =
              root.kv()
                  .compact(
                      CompactionRequest.newBuilder()
                          .setRevision(next)
                          .setPhysical(random.nextInt(4) == 0)
                          .build());
          compactRevision = next;
          if (random.nextInt(4) == 0) {
            retainedRevision = Math.max(Math.max(1, retainedRevision), next - random.nextInt(10));
            var _ =
                root.admin().purge(PurgeRequest.newBuilder().setRevision(retainedRevision).build());
          }
        }
      }
      case 3, 4, 5 -> {
        String prefix = pick(KEYS);
        root.deletePrefix(prefix);
        recordDeletes(key -> key.startsWith(prefix));
      }
      case 6, 7, 8, 9 -> {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        revision++;
        for (String key : new TreeSet<>(List.of(pick(KEYS), pick(KEYS), pick(KEYS))).reversed()) {
          String value = pick(VALUES);
          txn.addSuccessBuilder().setRequestPut(putRequest(key, value, 0));
          changes.add(
              new Change(key, revision, "root", Optional.of(new Entry(value, 0, revision))));
        }
        var _ = root.kv().txn(txn.build());
      }
      default -> {
        String key = pick(KEYS);
        String value = pick(VALUES);
        long lease = leases.isEmpty() || random.nextInt(3) > 0 ? 0 : pick(leases);
        revision = root.put(key, value, lease);
        changes.add(
            new Change(key, revision, "root", Optional.of(new Entry(value, lease, revision))));
      }
    }
  }

  private void recordDeletes(Predicate<String> isDeleted) {
    List<String> keys = stateAt(revision).keySet().stream().filter(isDeleted).toList();
    revision += keys.isEmpty() ? 0 : 1;
    keys.forEach(key -> changes.add(new Change(key, revision, "root", Optional.empty())));
  }

  private void checkHistory(User user, Selector selector) {
    long since = random.nextBoolean() ? 0 : recentRevision(user);
    long until = random.nextBoolean() ? revision : recentRevision(user);
    int limit = random.nextInt(3) * 3;
    HistoryRequest.Builder request =
        HistoryRequest.newBuilder()
            .setSelector(selector.message())
            .setUntil(at(until))
            .setLimit(limit)
            .setValues(CONTENT);
    if (since > 0) {
      request.setSince(at(since));
    }

    List<HistoryResponse> responses = all(user.client().admin().history(request.build()));

    List<String> expected =
        changes.reversed().stream()
            .filter(change -> selector.matches().test(change.key()) && selector.isByAuthor(change))
            .filter(change -> !selector.message().getOnlyDeleted() || change.entry().isEmpty())
            .filter(change -> change.revision() > since && change.revision() <= until)
            .filter(change -> change.revision() >= oldestRevision(user))
            .map(change ->
                line(change.key(), change.revision(), change.user(), describe(change.entry())))
            .toList();
    assertThat(
            responses.stream()
                .flatMap(response -> response.getChangesList().stream())
                .map(change ->
                    line(
                        change.getKey().toStringUtf8(),
                        change.getRevision().getRevision(),
                        change.getRevision().getPrincipal(),
                        describe(change.getVersion()))))
        .as("%s", request)
        .isEqualTo(limited(expected, limit));
    assertThat(responses.getLast().getMore()).isEqualTo(limit > 0 && expected.size() > limit);
    assertThat(responses.getLast().getRetainedRevision()).isEqualTo(oldestRevision(user));
  }

  private void checkDiff(User user, Selector selector) {
    long from = recentRevision(user);
    long to = recentRevision(user);
    int limit = random.nextInt(3) * 2;
    DiffRequest request =
        DiffRequest.newBuilder()
            .setSelector(selector.message())
            .setFrom(at(from))
            .setTo(at(to))
            .setLimit(limit)
            .setValues(CONTENT)
            .build();

    List<DiffResponse> responses = all(user.client().admin().diff(request));

    List<String> expected =
        KEYS.stream()
            .filter(key ->
                selected(selector, key, Math.min(from, to), Math.max(from, to)).isPresent()
                    && differs(key, from, to))
            .map(key -> line(key, describe(entryAt(key, from)), describe(entryAt(key, to))))
            .toList();
    assertThat(
            responses.stream()
                .flatMap(response -> response.getDifferencesList().stream())
                .map(item ->
                    line(
                        item.getKey().toStringUtf8(),
                        describe(item.getFrom()),
                        describe(item.getTo()))))
        .as("%s", request)
        .isEqualTo(limited(expected, limit));
    assertThat(responses.getLast().getMore()).isEqualTo(limit > 0 && expected.size() > limit);
  }

  private void checkRollback(User user, Selector selector) {
    long target = recentRevision(user);
    long base = random.nextBoolean() ? revision : Math.max(target, recentRevision(user));
    boolean isDryRun = random.nextInt(4) == 0;
    boolean includesLeased = random.nextBoolean();
    var request =
        rollbackOf("", target)
            .setSelector(selector.message())
            .setSkipChanged(random.nextBoolean())
            .setBaseRevision(base)
            .setDryRun(isDryRun)
            .setIncludeLeased(includesLeased);

    List<RollbackResponse> responses = user.client().rollback(request);

    Map<String, String> results = new TreeMap<>();
    Map<String, Interval> intervals = new TreeMap<>();
    for (String key : KEYS) {
      selected(selector, key, target, base)
          .filter(it -> differs(key, it.after(), it.last()) && differs(key, it.after(), revision))
          .ifPresent(it -> intervals.put(key, it));
    }
    intervals.forEach(
        (key, interval) -> results.put(key, expectedResult(user, key, interval, request.build())));
    List<String> queued =
        results.keySet().stream()
            .filter(key -> !Objects.requireNonNull(results.get(key)).startsWith("SKIPPED"))
            .toList();
    boolean isAtomic = queued.size() <= MAX_TXN_OPS;
    boolean isAborted = isAtomic && results.containsValue("CONFLICT");
    results.values().removeIf(result -> isAborted && result.equals("APPLIED"));
    List<String> expected = new ArrayList<>();
    results.forEach((key, result) ->
        expected.add(
            line(key, expectedKind(key, Objects.requireNonNull(intervals.get(key))), result)));
    RollbackSummary summary = responses.getLast().getSummary();
    assertThat(actions(responses)).as("%s", request).containsExactlyInAnyOrderElementsOf(expected);
    assertThat(summary)
        .isEqualTo(
            RollbackSummary.newBuilder()
                .setState(
                    isAborted ? RollbackSummary.State.ABORTED : RollbackSummary.State.COMPLETE)
                .setAtomic(isAtomic)
                .setReverted(count(expected, "REVERT APPLIED"))
                .setRestored(count(expected, "RESTORE APPLIED"))
                .setDeleted(count(expected, "DELETE APPLIED"))
                .setSkippedLeased(count(expected, "SKIPPED_LEASED"))
                .setSkippedDenied(count(expected, "SKIPPED_DENIED"))
                .setSkippedChanged(count(expected, "SKIPPED_CHANGED"))
                .setConflicts(count(expected, "CONFLICT"))
                .build());

    for (RollbackResponse response : responses) {
      for (var action : response.getActionsList()) {
        Change last = changesOf(action.getKey().toStringUtf8()).getFirst();
        assertThat(
                line(action.getLastChange().getRevision(), action.getLastChange().getPrincipal()))
            .isEqualTo(line(last.revision(), last.user()));
      }
    }
    outcomes.add(target < compactRevision && !expected.isEmpty() ? "compacted" : "uncompacted");
    expected.forEach(action -> outcomes.addAll(List.of(action.split(" "))));
    outcomes.addAll(List.of(summary.getState().name(), isAtomic ? "atomic" : "split"));
    for (int i = 0; !isDryRun && i < queued.size(); i += MAX_TXN_OPS) {
      List<String> batch = queued.subList(i, Math.min(queued.size(), i + MAX_TXN_OPS));
      recordRollback(
          user,
          batch.stream().filter(key -> "APPLIED".equals(results.get(key))).toList(),
          intervals);
    }
    assertThat(responses.getLast().getHeader().getRevision()).isEqualTo(revision);
  }

  private String expectedKind(String key, Interval interval) {
    return entryAt(key, interval.after()).isEmpty()
        ? "DELETE"
        : entryAt(key, interval.last()).isEmpty() ? "RESTORE" : "REVERT";
  }

  private String expectedResult(User user, String key, Interval interval, RollbackRequest request) {
    long target = interval.after();
    long base = interval.last();
    long lease = entryAt(key, target).map(Entry::lease).orElse(0L);
    if (!request.getIncludeLeased()
        && (lease != 0 || entryAt(key, base).map(Entry::lease).orElse(0L) != 0)) {
      return "SKIPPED_LEASED";
    }
    boolean mayAttach =
        lease == 0
            || stateAt(revision).entrySet().stream()
                .allMatch(other ->
                    other.getValue().lease() != lease || user.writes().test(other.getKey()));
    if (!user.writes().test(key) || !mayAttach) {
      return "SKIPPED_DENIED";
    }
    List<Change> later =
        changesOf(key).stream().filter(change -> change.revision() > base).toList();
    if (later.isEmpty()) {
      return "APPLIED";
    }
    return request.getSkipChanged() || later.getLast().revision() <= request.getBaseRevision()
        ? "SKIPPED_CHANGED"
        : "CONFLICT";
  }

  private void recordRollback(User user, List<String> keys, Map<String, Interval> intervals) {
    revision += keys.isEmpty() ? 0 : 1;
    for (String key : keys) {
      Optional<Entry> entry =
          entryAt(key, Objects.requireNonNull(intervals.get(key)).after())
              .map(old ->
                  new Entry(old.value(), leases.contains(old.lease()) ? old.lease() : 0, revision));
      changes.add(new Change(key, revision, user.name(), entry));
    }
  }

  private boolean differs(String key, long first, long second) {
    return !entryAt(key, first).map(Entry::value).equals(entryAt(key, second).map(Entry::value));
  }

  private Optional<Entry> entryAt(String key, long readRevision) {
    return changes.reversed().stream()
        .filter(change -> change.key().equals(key) && change.revision() <= readRevision)
        .findFirst()
        .flatMap(Change::entry);
  }

  private Map<String, Entry> stateAt(long readRevision) {
    Map<String, Entry> state = new TreeMap<>();
    KEYS.forEach(key -> entryAt(key, readRevision).ifPresent(entry -> state.put(key, entry)));
    return state;
  }

  private Map<String, String> values(String prefix) {
    Map<String, String> values = new TreeMap<>();
    stateAt(revision).forEach((key, entry) -> values.put(key, entry.value()));
    values.keySet().removeIf(key -> !key.startsWith(prefix));
    return values;
  }

  private long recentRevision(User user) {
    return Math.max(Math.max(1, oldestRevision(user)), revision - random.nextInt(25));
  }

  private long oldestRevision(User user) {
    return user.name().equals("root") ? retainedRevision : compactRevision;
  }

  private void checkOlderRevisionIsRefused(User user) {
    if (oldestRevision(user) < 2) {
      return;
    }
    long older = oldestRevision(user) - 1;
    KeySelector keys = randomSelector(user).message();
    var show = ShowRequest.newBuilder().setKey(ByteString.copyFromUtf8("a/1")).setAt(at(older));
    var list = ListRequest.newBuilder().setAt(at(older));
    var history = HistoryRequest.newBuilder().setSelector(keys).setUntil(at(older));
    var diff = DiffRequest.newBuilder().setSelector(keys).setFrom(at(older));
    var admin = user.client().admin();
    List<ThrowingCallable> calls =
        List.of(
            () -> admin.show(show.build()),
            () -> all(admin.list(list.build())),
            () -> all(admin.history(history.build())),
            () -> all(admin.diff(diff.build())),
            () -> user.client().rollback(rollbackOf("", older).setSelector(keys)));
    calls.forEach(call -> assertThatThrownBy(call).hasMessageContaining("has been compacted"));
    assertThat(admin.revisions(RevisionsRequest.getDefaultInstance()).getOldest().getRevision())
        .isEqualTo(oldestRevision(user));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static String describe(Optional<Entry> entry) {
    return entry
        .map(it -> line(it.modRevision(), it.lease(), it.value().length(), it.value().hashCode()))
        .orElse("absent");
  }

  private static String describe(KeyVersion version) {
    return version.getModRevision() == 0
        ? "absent"
        : line(
            version.getModRevision(),
            version.getLease(),
            version.getValue().getSize(),
            version.getValue().getContent().toStringUtf8().hashCode());
  }

  private static String line(Object... parts) {
    return String.join(" ", Stream.of(parts).map(String::valueOf).toList());
  }

  private static List<String> limited(List<String> items, int limit) {
    return limit == 0 ? items : items.subList(0, Math.min(limit, items.size()));
  }

  private static long count(List<String> actions, String suffix) {
    return actions.stream().filter(action -> action.endsWith(suffix)).count();
  }

  private static void enableAuth(ManagedChannel channel) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("alice").build());
    for (String name : List.of("root", "alice")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    Map.of(
            "a/",
            Permission.Type.READWRITE,
            "b/",
            Permission.Type.WRITE,
            "c/",
            Permission.Type.READ,
            "d/",
            Permission.Type.READWRITE)
        .forEach((prefix, type) -> {
          Permission.Builder permission =
              Permission.newBuilder()
                  .setPermType(type)
                  .setKey(bytes(prefix))
                  .setRangeEnd(end(prefix));
          var _ =
              auth.roleGrantPermission(
                  AuthRoleGrantPermissionRequest.newBuilder()
                      .setName("alice")
                      .setPerm(permission)
                      .build());
        });
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static UndoClient login(ManagedChannel channel, String user) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        AuthGrpc.newBlockingStub(channel)
            .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(user).build())
            .getToken());
    return new UndoClient(
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)));
  }
}
