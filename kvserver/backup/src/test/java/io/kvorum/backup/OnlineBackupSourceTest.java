package io.kvorum.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.backup.ReferenceBoltReader.Row;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.checkpoint.CheckpointReader;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.proto.storage.AuthStatus;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OnlineBackupSourceTest {
  private static final int DIGEST_BYTES = 32;

  @TempDir private Path directory;
  private Path tempDir;
  private MvccStore store;
  private OnlineBackupSource backups;

  @BeforeEach
  void open() throws IOException {
    tempDir = Files.createDirectory(directory.resolve("tmp"));
    store =
        MvccStore.open(
            directory.resolve("db"), StoreOptions.defaults().withNativeBudgetBytes(64L << 20));
    backups = new OnlineBackupSource(store, tempDir);
    apply(batch -> {
      ClusterState.bootstrap(
          batch,
          List.of(
              Member.newBuilder().setId(1).setName("a").addPeerUrls("http://a:1").build(),
              Member.newBuilder().setId(-2).addPeerUrls("http://b:1").setLearner(true).build()));
      batch.putMeta(
          "cluster-version",
          ClusterVersion.newBuilder()
              .setVersion(1)
              .setClusterVersion("3.7.0")
              .setFeatureLevel(1)
              .build()
              .toByteString());
    });
  }

  @AfterEach
  void close() {
    store.close();
    assertThat(tempDir).as("leftovers").isEmptyDirectory();
  }

  private void apply(Consumer<ApplyBatch> entry) {
    ApplyBatch batch = store.newBatch();
    entry.accept(batch);
    batch.commit(store.appliedIndex() + 1, 5);
  }

  private void write(Consumer<WriteTxn> command) {
    apply(batch -> {
      WriteTxn txn = batch.beginWrite();
      command.accept(txn);
      txn.end();
    });
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private Map<String, List<Row>> backUpAndRead() throws IOException {
    Path file = directory.resolve("backup");
    backups.writeTo(file);
    var _ = BackupVerifier.verify(file, DigestPolicy.REQUIRED); // throws if the file is corrupt
    byte[] bytes = Files.readAllBytes(file);
    return ReferenceBoltReader.of(Arrays.copyOf(bytes, bytes.length - DIGEST_BYTES));
  }

  private static List<String> toStrings(List<Row> rows) {
    return rows.stream()
        .map(row ->
            HexFormat.of().formatHex(row.key().toByteArray())
                + "="
                + HexFormat.of().formatHex(row.value().toByteArray()))
        .toList();
  }

  @Test
  void compactedStore_backedUp_hasSameRowsAsEtcd() throws Exception {
    apply(batch -> batch.putLease(new LeaseRecord(7, 60, 0, 1)));
    write(txn -> txn.put(bytes("a"), bytes("1"), 7));
    write(txn -> txn.put(bytes("b"), bytes("2"), 0));
    write(txn -> txn.deleteRange(KeyRange.single(bytes("b"))));
    apply(batch -> batch.compact(4));
    write(txn -> txn.put(bytes("a"), bytes("3"), 0));

    Map<String, List<Row>> rows = backUpAndRead();

    List<KeyValue> kvs = new ArrayList<>();
    for (Row row : rows.getOrDefault("key", List.of())) {
      kvs.add(KeyValue.parseFrom(row.value()));
    }
    assertThat(rows.getOrDefault("key", List.of()))
        .extracting(row -> HexFormat.of().formatHex(row.key().toByteArray()))
        .containsExactly(
            "00000000000000025f0000000000000000",
            "00000000000000045f000000000000000074",
            "00000000000000055f0000000000000000");
    assertThat(kvs)
        .containsExactly(
            keyValue("a", "1", 2, 2, 1).setLease(7).build(),
            KeyValue.newBuilder().setKey(bytes("b")).build(),
            keyValue("a", "3", 2, 5, 2).build());
    assertThat(toStrings(rows.getOrDefault("lease", List.of())))
        .containsExactly("0000000000000007=0807103c");
    assertThat(rows.getOrDefault("meta", List.of()))
        .contains(
            new Row(
                bytes("confState"),
                bytes("{\"voters\":[1],\"learners\":[18446744073709551614],\"auto_leave\":false}")),
            new Row(bytes("storageVersion"), bytes("3.7.0")),
            new Row(
                bytes("finishedCompactRev"),
                ByteString.fromHex("00000000000000045f0000000000000000")));
    assertThat(rows.getOrDefault("members", List.of()))
        .containsExactly(
            new Row(bytes("1"), bytes("{\"id\":1,\"peerURLs\":[\"http://a:1\"],\"name\":\"a\"}")),
            new Row(
                bytes("fffffffffffffffe"),
                bytes(
                    "{\"id\":18446744073709551614,\"peerURLs\":[\"http://b:1\"],"
                        + "\"isLearner\":true}")));
  }

  private static KeyValue.Builder keyValue(
      String key, String value, long create, long mod, long version) {
    return KeyValue.newBuilder()
        .setKey(bytes(key))
        .setValue(bytes(value))
        .setCreateRevision(create)
        .setModRevision(mod)
        .setVersion(version);
  }

  @Test
  void users_backedUp_areIncluded() throws Exception {
    User user = User.newBuilder().setName(bytes("root")).setPassword(bytes("$2a$04$x")).build();
    AuthStatus status =
        AuthStatus.newBuilder().setVersion(1).setEnabled(true).setRevision(9).build();
    apply(batch -> {
      batch.putAuth(AuthState.userKey("root"), user.toByteString());
      batch.putAuth(AuthState.statusKey(), status.toByteString());
    });

    Map<String, List<Row>> rows = backUpAndRead();

    assertThat(rows.getOrDefault("authUsers", List.of()))
        .containsExactly(new Row(bytes("root"), user.toByteString()));
    assertThat(toStrings(rows.getOrDefault("auth", List.of())))
        .containsExactly(
            "61757468456e61626c6564=01", // authEnabled
            "617574685265766973696f6e=0000000000000009"); // authRevision
  }

  @Test
  void file_written_endsWithDigestOfItsContent() throws Exception {
    write(txn -> txn.put(bytes("a"), ByteString.copyFrom(new byte[1_000_000]), 0));
    Path file = directory.resolve("backup");

    backups.writeTo(file);

    byte[] bytes = Files.readAllBytes(file);
    int size = bytes.length - DIGEST_BYTES;
    assertThat(size % 512).isZero();
    assertThat(Arrays.copyOfRange(bytes, size, bytes.length))
        .isEqualTo(MessageDigest.getInstance("SHA-256").digest(Arrays.copyOf(bytes, size)));
  }

  /// Runs an action on every check and collects the chunks.
  private record Collector(CheckpointReader.IoConsumer<Integer> onCheck, ByteString.Output chunks)
      implements OnlineBackupSource.Target {
    /// @param onCheck receives the number of bytes so far
    Collector(CheckpointReader.IoConsumer<Integer> onCheck) {
      this(onCheck, ByteString.newOutput());
    }

    @Override
    public void checkAborted() throws IOException {
      onCheck.accept(chunks.size());
    }

    @Override
    public void writeChunk(ByteString chunk) throws IOException {
      chunk.writeTo(chunks);
    }
  }

  private void putLargeKeys() {
    for (int i = 0; i < 20; i++) {
      ByteString key = bytes("k" + i);
      write(txn -> txn.put(key, ByteString.copyFrom(new byte[100_000]), 0));
    }
    apply(batch -> batch.compact(10));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 500_000})
  void target_aborts_stopsBackupAndCleansUp(int abortAfterBytes) {
    putLargeKeys();
    Collector target =
        new Collector(bytes -> {
          if (bytes >= abortAfterBytes) {
            throw new IOException("enough");
          }
        });

    assertThatThrownBy(() -> backups.sendTo(target)).hasMessage("enough");

    assertThat(target.chunks().size()).isLessThan(1_000_000);
  }

  @Test
  void store_changesDuringBackup_isSavedAsOfStart() throws Exception {
    putLargeKeys();
    ByteString baseline = backups.sendTo(new Collector(_ -> {}));

    ByteString digest =
        backups.sendTo(
            new Collector(bytes -> {
              if (bytes > 0) {
                write(txn -> txn.put(bytes("k19"), bytes("later"), 0));
              }
            }));

    assertThat(digest).isEqualTo(baseline);
  }

  @Test
  void existingFile_asTarget_isRejectedAndUnchanged() throws Exception {
    Path file = Files.writeString(directory.resolve("backup"), "precious");

    assertThatThrownBy(() -> backups.writeTo(file)).isInstanceOf(IOException.class);

    assertThat(file).hasContent("precious");
  }
}
