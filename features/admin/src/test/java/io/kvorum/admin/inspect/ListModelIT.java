package io.kvorum.admin.inspect;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.proto.auth.Permission.Type.WRITE;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.admin.AdminFeature;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.Child;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.Usage;
import io.kvorum.replica.auth.AuthRecords;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares listings with a model that keeps a copy of the store for every revision.
@Tag("slow")
class ListModelIT {
  private static final List<String> SEGMENTS = List.of("a", "a-", "b", "c", "");
  private static final List<String> PREFIXES =
      List.of("", "", "a", "a/", "a/b/", "b/", "b/c/1", "c/", "/", "none");

  private final Random random = new Random(Long.getLong("kvorum.seed", 38));
  private final SortedMap<String, Integer> valueSizes = new TreeMap<>();
  private final TreeMap<Long, SortedMap<String, Integer>> revisions = new TreeMap<>();
  private ApiServerFixture fixture;

  /// Alice's permissions start and end inside directories.
  private static boolean aliceMayRead(String key) {
    return isIn(key, "a/a/3", "a/b/5")
        || isIn(key, "a/c", "b/a/")
        || key.equals("b/b")
        || key.compareTo("c/b/2") >= 0;
  }

  private static boolean isIn(String key, String start, String end) {
    return key.compareTo(start) >= 0 && key.compareTo(end) < 0;
  }

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    fixture =
        ApiServerFixture.serving(
            directory.resolve("db"), new AdminFeature().rpcs(), InspectorService::new);
    fixture.apply(
        new AuthRecords()
                .withRole(
                    "parts",
                    allow(READ, "a/a/3", "a/b/5"),
                    allow(READ, "a/c", "b/a/"),
                    allow(READ, "b/b", ""),
                    allow(WRITE, "b/c/", "b/c0"),
                    allow(READ, "c/b/2", "\0"))
                .withUser("alice", "parts")
            ::store);
    revisions.put(1L, new TreeMap<>());
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  private void write(Consumer<WriteTxn> command) {
    revisions.put(fixture.write(command), new TreeMap<>(valueSizes));
  }

  private void put(WriteTxn txn, String key) {
    int size = random.nextInt(200) == 0 ? 3_000 : random.nextInt(20);
    txn.put(copyFromUtf8(key), ByteString.copyFrom(new byte[size]), 0);
    valueSizes.put(key, size);
  }

  private void putAll(String format, int from, int to) {
    write(txn -> {
      for (int i = from; i < to; i++) {
        put(txn, format.formatted(i));
      }
    });
  }

  private void deletePrefix(String prefix) {
    write(txn -> {
      var _ = txn.deleteRange(KeyRange.prefix(copyFromUtf8(prefix)));
      valueSizes.keySet().removeIf(key -> key.startsWith(prefix));
    });
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String randomKey() {
    String key = any(SEGMENTS) + "/" + any(SEGMENTS);
    return random.nextInt(50) == 0
        ? key
        : key + "/" + random.nextInt(600) + any(List.of("", "", "/", "/x"));
  }

  private List<ListResponse> list(String user, ListRequest.Builder request) {
    List<ListResponse> responses = new ArrayList<>();
    call(user, request).forEachRemaining(responses::add);
    return responses;
  }

  private Iterator<ListResponse> call(String user, ListRequest.Builder request) {
    return fixture.as(user, AdminGrpc.newBlockingStub(fixture.channel())).list(request.build());
  }

  private static ListRequest.Builder request(String prefix) {
    return ListRequest.newBuilder().setPrefix(copyFromUtf8(prefix));
  }

  private static ListRequest.Builder request(String prefix, long revision) {
    return request(prefix).setAt(RevisionSelector.newBuilder().setRevision(revision));
  }

  private void check(String user, ListRequest.Builder request) {
    check(user, request, list(user, request));
  }

  private void check(String user, ListRequest.Builder request, List<ListResponse> responses) {
    String prefix = request.getPrefix().toStringUtf8();
    String separator =
        request.getSeparator().isEmpty() ? "/" : request.getSeparator().toStringUtf8();
    long revision = request.hasAt() ? request.getAt().getRevision() : revisions.lastKey();
    Usage.Builder total = Usage.newBuilder();
    TreeMap<String, Child.Builder> children = new TreeMap<>();
    for (Map.Entry<String, Integer> kv : revisions.floorEntry(revision).getValue().entrySet()) {
      String key = kv.getKey();
      if (key.startsWith(prefix) && (user.equals("root") || aliceMayRead(key))) {
        int end = key.indexOf(separator, prefix.length());
        String name = end < 0 ? key : key.substring(0, end + 1);
        Child.Builder child = children.computeIfAbsent(name, _ -> Child.newBuilder());
        child.setKey(copyFromUtf8(name)).setDirectory(end >= 0);
        long bytes = request.hasAt() ? 0 : key.length() + kv.getValue();
        for (Usage.Builder usage : List.of(total, child.getUsageBuilder())) {
          usage.setKeys(usage.getKeys() + 1).setBytes(usage.getBytes() + bytes);
        }
      }
    }
    var expected = children.tailMap(request.getStartAfter().toStringUtf8(), false).values();
    long limit = request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit();

    assertThat(responses.stream().flatMap(response -> response.getChildrenList().stream()).toList())
        .as("%s: %s", user, request)
        .isEqualTo(expected.stream().limit(limit).map(Child.Builder::build).toList());
    assertThat(responses.getFirst().getTotal())
        .as("%s: %s", user, request)
        .isEqualTo(total.build());
    assertThat(responses.getLast().getMore()).isEqualTo(expected.size() > limit);
    assertThat(responses.getFirst().hasStore()).isEqualTo(user.equals("root") && prefix.isEmpty());
  }

  @Test
  void randomHistory_listed_agreesWithModel() {
    for (int round = 0; round < 60; round++) {
      switch (random.nextInt(10)) {
        case 0 -> deletePrefix(any(SEGMENTS) + "/" + any(SEGMENTS));
        case 1, 2 -> deletePrefix(randomKey());
        default -> {
          int puts = round < 3 || random.nextInt(8) == 0 ? 2_000 : random.nextInt(1, 30);
          write(txn -> random.ints(puts).forEach(_ -> put(txn, randomKey())));
        }
      }
      if (round % 25 == 24) {
        fixture.compact(revisions.lastKey() - 5);
        revisions.headMap(revisions.lastKey() - 5).clear();
      }
      for (int i = 0; i < 5; i++) {
        checkRandomListing();
      }
    }
  }

  private void checkRandomListing() {
    String prefix = any(PREFIXES);
    ListRequest.Builder request =
        random.nextInt(3) == 0
            ? request(prefix)
            : request(prefix, any(List.copyOf(revisions.keySet())));
    request.setLimit(any(List.of(0, 0, 1, 5, 100)));
    request.setSeparator(copyFromUtf8(any(List.of("", "", "/", "-", "1"))));
    request.setStartAfter(copyFromUtf8(any(List.of("", "", "a/", prefix + "b/", randomKey()))));
    String user = any(List.of("root", "alice"));
    if (user.equals("alice") && List.of("b/c/1", "/").contains(prefix)) {
      assertThat(Calls.failureOf(() -> list(user, request)).getCode())
          .isEqualTo(Status.Code.PERMISSION_DENIED);
    } else {
      check(user, request);
    }
  }

  @Test
  @Tag("full")
  void flatDirectory_withTooManyChangedChildrenToTrack_isListedInPages() {
    putAll("c/b/%05d", 0, 20_000);
    long before = revisions.lastKey();
    deletePrefix("c/b/001");
    putAll("c/b/%05d+", 19_000, 19_500);
    check("root", request("c/b/", before));
    putAll("c/b/%05d-", 0, 6_000);

    check("root", request("c/b/"));
    check("root", request("c/b/", before));
    check("root", request("c/b/", before).setStartAfter(copyFromUtf8("c/b/00099")).setLimit(100));
  }

  @Test
  void pastRevision_writesBetweenSteps_areNotListed() {
    putAll("c/b/%05d", 0, 12_000);
    ListRequest.Builder request = request("c/b/", revisions.lastKey());

    List<ListResponse> responses =
        fixture.interleave(
            () -> list("root", request),
            () -> {
              deletePrefix("c/b/%04d".formatted(random.nextInt(1_200)));
              write(txn -> put(txn, "c/b/%05d+".formatted(random.nextInt(12_000))));
            });

    assertThat(responses).hasSizeGreaterThan(3);
    check("root", request, responses);
  }

  @Test
  void pastRevision_compactedWhileItsChangesAreRead_fails() {
    putAll("c/b/%05d", 0, 12_000);
    ListRequest.Builder request = request("", revisions.lastKey());
    putAll("c/c/%05d", 0, 9_000);
    putAll("d%d", 0, 1);

    Status failure =
        fixture.interleave(
            () -> Calls.failureOf(() -> call("root", request).next()),
            () -> fixture.compact(revisions.lastKey()));

    assertThat(failure.getDescription()).startsWith("kvorum: revision 2 has been compacted");
  }
}
