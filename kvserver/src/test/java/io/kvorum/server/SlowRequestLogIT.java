package io.kvorum.server;

import static io.kvorum.server.RunningMember.bytes;
import static io.kvorum.server.RunningMember.eventually;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.TxnRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

/// Checks the lines that analyzers of etcd's log read, on a member to which everything is slow.
class SlowRequestLogIT {
  private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.kvorum.server");

  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          lines.add(
              Objects.requireNonNullElse(event.getKeyValuePairs(), List.<KeyValuePair>of()).stream()
                  .map(pair -> "; " + pair.key + "=" + pair.value)
                  .collect(joining("", event.getFormattedMessage(), ";")));
        }
      };
  private RunningMember member;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    appender.start();
    LOG.setLevel(Level.INFO);
    LOG.addAppender(appender);
    member =
        new RunningMember(
            directory,
            builder ->
                builder
                    .set("warning-apply-duration", "1ns")
                    .set("warning-unary-request-duration", "1ns"));
  }

  @AfterEach
  void stop() {
    member.close();
    LOG.detachAppender(appender);
    LOG.setLevel(null);
  }

  @ParameterizedTest
  @CsvSource({"GRPC, 10", "GRPC, 500000", "JSON, 500000"})
  void slowList_namesItsKeysItsClientAndItsSize(ApiProtocol protocol, int valueBytes)
      throws Exception {
    List.of("/a/1", "/a/2", "/a/3").forEach(key -> member.put(key, "v".repeat(valueBytes)));
    double slowApplies = member.metric("etcd_server_slow_apply_total");
    var range =
        RangeRequest.newBuilder().setKey(bytes("/a/")).setRangeEnd(bytes("/a0")).setLimit(2);

    int size =
        KVGrpc.newBlockingStub(member.channel(protocol)).range(range.build()).getSerializedSize();

    String request = "key:\"/a/\" range_end:\"/a0\" limit:2;";
    assertLogged(
        "apply request took too long",
        "prefix=read-only range ;",
        "request=" + request,
        "response=range_response_count:2 size:" + size + ";");
    assertLogged(
        "request stats",
        "remote=127.0.0.1:",
        "response type=/etcdserverpb.KV/Range;",
        "response size=" + size + ";",
        "request content=" + request);
    assertThat(member.metric("etcd_server_slow_apply_total")).isGreaterThan(slowApplies);
  }

  @Test
  void slowDelete_namesItsKeys() {
    var delete = DeleteRangeRequest.newBuilder().setKey(bytes("a\n\"")).setRangeEnd(bytes("b"));

    var _ = member.kv().deleteRange(delete.build());

    assertLogged("took too long", "request=delete_range:<key:\"a\\n\\\"\" range_end:\"b\">;");
  }

  @Test
  void slowTransaction_hasOnlyTheSizesOfItsValues_andIsCutOff() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addCompareBuilder()
        .setTarget(Compare.CompareTarget.VALUE)
        .setKey(bytes("k"))
        .setValue(bytes("secret"));
    for (int i = 0; i < 100; i++) {
      txn.addSuccessBuilder()
          .getRequestTxnBuilder()
          .addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(bytes(i + "k".repeat(1_000)))
          .setValue(bytes("secret!"));
    }

    var _ = member.kv().txn(txn.build());

    assertLogged("request stats", "compare:<target:VALUE key:\"k\" value_size:6>", "value_size:7");
    assertThat(lines).noneMatch(line -> line.contains("secret") || line.length() > 3_000);
  }

  @Test
  void everyCallIsSlow_allAreCounted_butTenAreLoggedInTenSeconds() throws Exception {
    long startNanos = System.nanoTime();
    for (int i = 0; i < 500; i++) {
      var _ = member.readAll(0);
    }

    eventually(() ->
        assertThat(member.metric("etcd_server_slow_apply_total")).isGreaterThanOrEqualTo(500));
    long intervals = 2 + Duration.ofNanos(System.nanoTime() - startNanos).toSeconds() / 10;
    for (String message : List.of("request stats", "apply request took too long")) {
      assertThat(lines.stream().filter(line -> line.startsWith(message)).count())
          .isBetween(10L, 10 * intervals);
    }
  }

  @Test
  void election_isLoggedInEtcdsWords() throws Exception {
    String id = Long.toHexString(member.id());

    assertLogged("raft.node: %s elected leader %s at term ".formatted(id, id));
  }

  private void assertLogged(String... parts) {
    eventually(() -> assertThat(lines).anySatisfy(line -> assertThat(line).contains(parts)));
  }
}
