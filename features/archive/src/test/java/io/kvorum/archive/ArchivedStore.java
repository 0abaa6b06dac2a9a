package io.kvorum.archive;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.proto.storage.PublishedSetting;
import io.kvorum.replica.state.ClusterMetaKey;
import io.kvorum.server.health.SettingsComparison;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/// A store with an archiver that runs on the test's thread and clock, and a bucket that can fail.
final class ArchivedStore implements AutoCloseable {
  static final Duration BASE_INTERVAL = Duration.ofMinutes(1);
  static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  /// Takes the place of Zstandard, which only the `kvorum` program has.
  static final Compression DEFLATE =
      new Compression() {
        @Override
        public OutputStream compress(OutputStream out) {
          return new DeflaterOutputStream(out);
        }

        @Override
        public InputStream decompress(InputStream in) {
          return new InflaterInputStream(in);
        }
      };

  final MvccStore store;
  final Archiver.Sources sources;
  Archiver archiver;
  Duration clockError = Duration.ZERO;
  private final List<TermHistory.Position> terms =
      new ArrayList<>(List.of(new TermHistory.Position(new EntryId(5, 1), 7)));
  Duration proposerError = Duration.ZERO;
  List<Member> members = List.of(member("a", "24"));
  boolean isLeader = true;
  boolean hasLeader = true;
  int featureLevel = FeatureLevel.latest();
  Duration elapsed = Duration.ZERO;
  private long term = 5;
  private final Path temp;

  enum Fault {
    NONE,
    UNREACHABLE,
    RESPONSES_LOST,
    LISTING_FORBIDDEN,
    UPLOADS_DISCARDED,
    COLD,
    READS_FORBIDDEN,
    MERGED_SEGMENTS_LOST
  }

  /// Keeps its objects in a directory, but is not one.
  static final class Bucket implements ObjectStore {
    final DirectoryStore files;
    final AtomicInteger downloads = new AtomicInteger();
    Fault fault = Fault.NONE;
    int requests;
    int uploadedBases;
    int cutDownloads;

    Bucket(Path root) {
      files = new DirectoryStore(root);
    }

    private DirectoryStore request() throws IOException {
      requests++;
      if (fault == Fault.UNREACHABLE) {
        throw new IOException("unreachable");
      }
      return files;
    }

    @Override
    public List<Item> list(String directory, String startAfter, int limit) throws IOException {
      if (fault == Fault.LISTING_FORBIDDEN) {
        throw new IOException("forbidden");
      }
      return request().list(directory, startAfter, limit).stream()
          .map(it -> new Item(it.name(), it.bytes(), fault == Fault.COLD))
          .toList();
    }

    @Override
    public boolean scanDirectories(Visitor<String> visitor) throws IOException {
      return request().scanDirectories(visitor);
    }

    @Override
    public void put(String name, Path file) throws IOException {
      Path target = request().root().resolve(name);
      uploadedBases += name.contains(ArchiveObject.Base.DIRECTORY) ? 1 : 0;
      if (fault == Fault.UPLOADS_DISCARDED) {
        return;
      }
      if (fault == Fault.MERGED_SEGMENTS_LOST && file.endsWith("merged.part")) {
        throw new IOException("timed out");
      }
      Files.createDirectories(requireNonNull(target.getParent()));
      Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
      if (fault == Fault.RESPONSES_LOST) {
        throw new IOException("no response");
      }
    }

    @Override
    public InputStream open(String name) throws IOException {
      downloads.incrementAndGet();
      if (fault == Fault.READS_FORBIDDEN) {
        throw new IOException("forbidden");
      }
      return cutDownloads-- > 0 ? new ByteArrayInputStream(new byte[3]) : request().open(name);
    }

    @Override
    public void delete(String name) throws IOException {
      request().delete(name);
    }
  }

  ArchivedStore(Path directory, ObjectStore bucket, long incarnation, Duration interval, int keep)
      throws IOException {
    temp = Files.createDirectories(directory.resolve("tmp"));
    store =
        MvccStore.open(
            directory.resolve("db"),
            StoreOptions.defaults().withNativeBudgetBytes(64L << 20).withUndoWindow());
    Membership membership =
        Membership.newBuilder()
            .setVersion(1)
            .setIncarnationId(incarnation)
            .addMembers(Member.newBuilder().setId(1).setName("a").addPeerUrls("http://a:1"))
            .build();
    apply(batch -> batch.putMeta(ClusterMetaKey.MEMBERSHIP.key(), membership.toByteString()));
    // A directory is left uncompressed, so that both kinds of segments are tested.
    Optional<Compression> compression = Optional.of(DEFLATE).filter(it -> bucket instanceof Bucket);
    sources =
        new Archiver.Sources(
            store,
            new OnlineBackupSource(store, temp),
            new MemberId(1),
            new Incarnation(0, incarnation),
            () -> new TermHistory(terms, store.appliedIndex()),
            () -> new PublishedSettings(new SettingsComparison(members)),
            () -> isLeader,
            () -> hasLeader,
            () -> featureLevel,
            (loop, requirement, callback) -> callback.onReadReady(),
            temp,
            directory.resolve("ages"),
            Runnable::run,
            () -> now().plus(clockError),
            () -> elapsed.toNanos());
    archiver =
        new Archiver(
            new Archiver.Config(
                bucket,
                compression,
                Optional.empty(),
                interval,
                BaseSchedule.every(BASE_INTERVAL),
                new Retention(keep, Duration.ZERO)),
            sources);
  }

  /// Returns a member that has published a value for `--archive-keep`.
  static Member member(String name, String keep) {
    return Member.newBuilder()
        .setName(name)
        .addSettings(PublishedSetting.newBuilder().setName("archive-keep").setValue(keep))
        .build();
  }

  /// Starts another archiver, in a new term.
  ///
  /// @param key one letter that precedes each object in place of encryption, or empty
  void restart(String key, Duration baseInterval, Duration minAge) {
    restart(key, BaseSchedule.every(baseInterval), minAge);
  }

  void restart(String key, BaseSchedule schedule, Duration minAge) {
    terms.add(
        new TermHistory.Position(
            new EntryId(++term, store.appliedIndex() + 1), temp.hashCode() | 1));
    apply(batch -> {});
    Encryption encryption =
        Encryption.to(
            List.of(key),
            out -> {
              out.write(key.charAt(0));
              return out;
            });
    Archiver.Config old = archiver.config();
    archiver =
        new Archiver(
            new Archiver.Config(
                old.store(),
                old.compression(),
                Optional.of(encryption).filter(it -> !key.isEmpty()),
                old.interval(),
                schedule,
                new Retention(old.retention().bases(), minAge)),
            sources);
  }

  /// Has the effect of hundreds of elections: the history no longer covers the earlier terms.
  void forgetEarlierTerms() {
    terms.subList(0, terms.size() - 1).clear();
  }

  boolean isRestorable() {
    return archiver.status().orElseThrow().isRestorable();
  }

  Instant now() {
    return START.plus(elapsed);
  }

  /// Lets time pass, with two ticks per second.
  void run(int seconds) {
    for (int i = 0; i < 2 * seconds; i++) {
      elapsed = elapsed.plusMillis(500);
      archiver.tick(elapsed.toNanos());
    }
  }

  void apply(Consumer<ApplyBatch> entry) {
    ApplyBatch batch = store.newBatch();
    entry.accept(batch);
    batch.commit(store.appliedIndex() + 1, 5);
  }

  /// Returns the new revision.
  @CanIgnoreReturnValue
  long write(String user, Consumer<WriteTxn> command) {
    apply(batch -> {
      WriteTxn txn =
          batch.beginWrite(
              new RevisionMetadata(
                  now().plus(proposerError).toEpochMilli(), user, RevisionMetadata.Cause.REQUEST));
      command.accept(txn);
      txn.end();
    });
    return store.currentRevision();
  }

  @CanIgnoreReturnValue
  long put(String key, String value) {
    return write(
        "", txn -> txn.put(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value), 0));
  }

  @Override
  public void close() {
    store.closeWithoutFlush();
  }
}
