package io.kvorum.adoption;

import io.kvorum.adoption.WalSummary.MembershipChange;
import io.kvorum.backup.BackupFile;
import io.kvorum.backup.BackupRestore;
import io.kvorum.backup.BackupVerifier;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.common.DiskBudget;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.AdoptionRecord;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.LockedDirectory;
import io.kvorum.replica.limits.MemoryDefaults;
import io.kvorum.replica.proto.peer.AdoptionDecision;
import io.kvorum.replica.proto.peer.AdoptionReport;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Turns etcd's data directory into that of a Kvorum member (decision 29). It moves etcd's files,
/// but never writes to them. [Adoption] takes it through these steps, and after a crash, the next
/// start resumes at the same one:
///
/// 1. [#convert] builds a store in a scratch directory, and hashes its keys for the voters to
///    compare.
/// 2. [#disableEtcd] moves etcd's files, so that etcd cannot start.
/// 3. [#install] records the decision, and creates Kvorum's files. They become valid only when the
///    identity file marks them complete.
final class EtcdImporter implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(EtcdImporter.class);

  private static final String RETRY_WITH_ETCD =
      "start etcd again on all members, resolve what it reports, stop them with SIGTERM, and retry;"
          + " or migrate with 'kvorum snapshot restore'";

  private final EtcdDirectory files;
  private final Options options;
  private final LockedDirectory lock;
  private final EtcdWal wal;
  private Optional<Membership> convertedMembership = Optional.empty();

  /// The settings of the member.
  ///
  /// @param minLeaseTtlSeconds the TTL to which etcd raises shorter ones
  /// @param maxKeyBytes the size above which a key cannot be written again
  record Options(LogOptions log, long minLeaseTtlSeconds, int maxKeyBytes) {}

  private EtcdImporter(EtcdDirectory files, Options options, LockedDirectory lock, EtcdWal wal) {
    this.files = files;
    this.options = options;
    this.lock = lock;
    this.wal = wal;
  }

  /// Locks the directory if it is etcd's. Returns empty for any other.
  ///
  /// @throws DataDirectoryException if it is etcd's, but cannot be adopted
  static Optional<EtcdImporter> open(Path dataDirectory, Path wal, Options options)
      throws IOException, DataDirectoryException {
    EtcdDirectory files = new EtcdDirectory(dataDirectory, wal);
    if (!belongsToEtcd(files)) {
      return Optional.empty();
    }
    Optional<LockedDirectory> lock = LockedDirectory.lock(dataDirectory, wal);
    try {
      // An earlier run created Kvorum's files, and stopped just before its last rename.
      if (lock.isPresent() && lock.get().identity().isPresent()) {
        retainOriginals(files);
        lock.get().close();
        return Optional.empty();
      }
      EtcdWal opened = openWal(files);
      return Optional.of(new EtcdImporter(files, options, lock.orElseThrow(), opened));
    } catch (Throwable failure) {
      if (lock.isPresent()) {
        lock.get().close();
      }
      throw failure;
    }
  }

  /// Returns whether the directory is to be adopted: it has etcd's files and none of Kvorum's, or
  /// an adoption is in progress. etcd's database does not count beside Kvorum's files, because
  /// accidentally starting etcd on a Kvorum directory leaves an empty `snap/db` behind (decision
  /// 7).
  private static boolean belongsToEtcd(EtcdDirectory files)
      throws IOException, DataDirectoryException {
    if (!Files.isDirectory(files.member()) && !Files.isDirectory(files.wal())) {
      return false; // DataDirectory reports a path that is unusable
    }
    if (FileOperations.exists(files.revertRecord()) && files.walFilesInPlace().isEmpty()) {
      throw new DataDirectoryException(
          "data directory %s was handed back to etcd, but has no WAL; if etcd has run since, mount its log volume, and otherwise run 'kvorum snapshot revert' again"
              .formatted(files.dataDirectory()));
    }
    files.checkNotShared();
    return files.isImporting() || (!files.hasKvorumFiles() && files.hasEtcdFiles());
  }

  private static EtcdWal openWal(EtcdDirectory files) throws IOException, DataDirectoryException {
    Path database = files.snap().resolve("db");
    List<Path> paths;
    try {
      paths = files.walFiles();
      if (!FileOperations.exists(database)) {
        throw new IOException(database + " is missing");
      }
    } catch (IOException e) {
      throw refusal(
          files,
          ErrorMessages.of(e),
          "check its volumes. If only member/snap/db is left, restore that file with 'kvorum"
              + " snapshot restore --skip-hash-check'; it lacks any writes that Kvorum has taken since an earlier switch");
    }
    try {
      return EtcdWal.open(paths);
    } catch (IOException e) {
      throw refusal(files, ErrorMessages.of(e), RETRY_WITH_ETCD);
    }
  }

  private static DataDirectoryException refusal(EtcdDirectory files, String reason, String remedy) {
    return new DataDirectoryException(
        "data directory %s belongs to etcd and cannot be adopted: %s. Its data is unchanged; %s"
            .formatted(files.dataDirectory(), reason, remedy));
  }

  /// Completes the import if that needs no peers: either this member has already recorded the
  /// decision, or `etcdutl snapshot restore` has just created the directory.
  ///
  /// @return whether the import is complete
  boolean tryInstallAlone() throws IOException, DataDirectoryException {
    Optional<AdoptionDecision> decision = AdoptionRecord.readDecision(files.dataDirectory());
    if (decision.isPresent() && files.isEtcdDisabled()) {
      install(decision.get());
      return true;
    }
    checkFreeSpace();
    if (wal.summary().isFreshRestore()) {
      installRestored();
      return true;
    }
    return false;
  }

  private void checkFreeSpace() throws IOException, DataDirectoryException {
    FileOperations.deleteTree(scratch());
    long requiredBytes =
        2 * Files.size(files.snap().resolve("db")) + DiskBudget.CONVERSION_RESERVE_BYTES;
    long usableBytes = FileOperations.usableBytes(files.member());
    if (usableBytes < requiredBytes
        || FileOperations.usableBytes(files.wal()) < DiskBudget.CONVERSION_RESERVE_BYTES) {
      throw refusal(
          files,
          "it requires %d bytes of free space and has %d, and %s requires %d"
              .formatted(
                  requiredBytes, usableBytes, files.wal(), DiskBudget.CONVERSION_RESERVE_BYTES),
          "free up space, or defragment etcd");
    }
  }

  private Path scratch() {
    return files.member().resolve("converting");
  }

  /// Describes the directory to the peers.
  AdoptionReport report() throws IOException, DataDirectoryException {
    boolean isEtcdDisabled = files.isEtcdDisabled();
    try (EtcdMember member = EtcdMember.open(files.snap(), wal)) {
      return member.report().toBuilder().setEtcdDisabled(isEtcdDisabled).build();
    } catch (IOException e) {
      throw refusal(files, ErrorMessages.of(e), RETRY_WITH_ETCD);
    }
  }

  /// Throws if another volume has taken the place of the directory.
  void checkDirectory() throws IOException {
    lock.pin().check();
  }

  /// Builds a store in the scratch directory from etcd's database and the whole WAL. Closing the
  /// importer deletes that store unless it has been installed.
  ///
  /// @param revisions the revisions at which to hash the keys
  /// @return the fields that the conversion adds to the [#report]
  AdoptionReport convert(Membership membership, Set<Long> revisions)
      throws IOException, DataDirectoryException {
    checkDirectory();
    FileOperations.deleteTree(scratch());
    PrivateFiles.createDirectories(scratch());
    WalSummary summary = wal.summary();
    log.atInfo().addKeyValue("last-entry", summary.last()).log("converting etcd's data");
    AdoptionReport.Builder result = AdoptionReport.newBuilder();
    IntSummaryStatistics keySizes = new IntSummaryStatistics();
    long revision;
    try (EtcdMember member = EtcdMember.open(files.snap(), wal)) {
      revision =
          member.convert(
              scratch().resolve("db"),
              storeOptions(scratch()).withFlushBytes(Long.MAX_VALUE), // flushed on close
              membership.toBuilder().setIncarnationOrigin(origin(member.lastEntry())).build(),
              options.minLeaseTtlSeconds(),
              store -> revisions.forEach(at -> result.putKeyHashes(at, KeyHash.at(store, at))),
              keySizes);
    } catch (IOException e) {
      throw refusal(files, ErrorMessages.of(e), RETRY_WITH_ETCD);
    }
    if (keySizes.getMax() > options.maxKeyBytes()) {
      log.atWarn()
          .addKeyValue("key-bytes", keySizes.getMax())
          .log("some keys can be written again only with a higher --max-key-bytes");
    }
    convertedMembership = Optional.of(membership);
    return result.setConvertedRevision(revision).build();
  }

  /// Returns the origin of the adopted cluster's incarnation, by which its members recognize each
  /// other until they have agreed on an ID (decision 20). Every member derives it from the source's
  /// last entry. It only has to differ from the origins of new clusters, of restores, and of other
  /// adoptions.
  private static long origin(EntryId last) {
    return 1L << 62 | last.term() << 40 | last.index();
  }

  private static StoreOptions storeOptions(Path tempDirectory) {
    return StoreOptions.defaults()
        .withNativeBudgetBytes(MemoryDefaults.detect().storageBytes())
        .withNativeLibraryDirectory(tempDirectory);
  }

  /// Durably keeps etcd from starting here. `kvorum snapshot revert` can undo it until [#install].
  void disableEtcd() throws IOException {
    checkDirectory();
    files.disableEtcd();
  }

  /// Durably creates Kvorum's files. The source gets the converted store. Any other member starts
  /// empty, and receives the data as a snapshot.
  void install(AdoptionDecision decision) throws IOException, DataDirectoryException {
    AdoptionReport source = decision.getSource();
    EntryId last = new EntryId(source.getLastTerm(), source.getLastIndex());
    long self = wal.summary().memberId();
    boolean isSource = source.getMemberId() == self;
    if (isSource && !convertedMembership.equals(Optional.of(decision.getMembership()))) {
      var unused = convert(decision.getMembership(), Set.of());
    }
    disableEtcd();
    EtcdDirectory.write(AdoptionRecord.file(files.dataDirectory()), decision.toByteString());
    // A member takes its own client URLs as a sign that it has caught up before. An empty one has
    // not, so the URLs that etcd published for it are left out.
    List<Member> members =
        decision.getMembership().getMembersList().stream()
            .map(member ->
                member.getId() == self ? member.toBuilder().clearClientUrls().build() : member)
            .toList();
    BootstrapInfo bootstrap =
        new BootstrapInfo(
            source.getClusterId(),
            new MemberId(self),
            members,
            BootstrapInfo.Kind.EXISTING_CLUSTER);
    try (DataDirectory directory = openEmpty(bootstrap)) {
      if (isSource) {
        EtcdDirectory.move(scratch().resolve("db"), directory.database());
        BackupRestore.createLog(directory, bootstrap, last, options.log());
      } else {
        bootstrap
            .initialize(
                directory, storeOptions(directory.tempDirectory()), options.log(), origin(last))
            .close();
      }
      retainOriginals(files);
    }
  }

  /// Imports a directory that `etcdutl snapshot restore` has created. The result must be the same
  /// as that of `kvorum snapshot restore`, so that the members of one cluster can be restored with
  /// either tool (decision 18).
  private void installRestored() throws IOException, DataDirectoryException {
    WalSummary summary = wal.summary();
    List<Member> members = new ArrayList<>();
    for (MembershipChange change : summary.membershipChanges()) {
      for (Member member : change.members()) {
        members.add(
            Member.newBuilder()
                .setId(member.getId())
                .addAllPeerUrls(member.getPeerUrlsList())
                .build());
      }
    }
    BootstrapInfo bootstrap =
        new BootstrapInfo(
            summary.clusterId(),
            new MemberId(summary.memberId()),
            members,
            BootstrapInfo.Kind.NEW_CLUSTER);
    log.atInfo().log("importing data directory restored by etcdutl");
    var unused = BackupVerifier.verify(files.snap().resolve("db"), DigestPolicy.IGNORED);
    disableEtcd();
    try (DataDirectory directory = openEmpty(bootstrap);
        BackupFile backup = BackupFile.open(files.snap().resolve("db"), DigestPolicy.IGNORED)) {
      BackupRestore.restoreStore(
          directory,
          bootstrap,
          backup,
          OptionalLong.empty(),
          0,
          bytes -> {},
          warning -> log.atWarn().log(warning));
      BackupRestore.createLog(directory, bootstrap, BackupRestore.RESTORED_ENTRY_ID, options.log());
      retainOriginals(files);
    }
  }

  /// Passes the lock on to a [DataDirectory], which deletes the files of an earlier attempt.
  private DataDirectory openEmpty(BootstrapInfo bootstrap)
      throws IOException, DataDirectoryException {
    checkDirectory();
    lock.close();
    DataDirectory directory =
        DataDirectory.open(files.dataDirectory(), Optional.of(files.wal()), () -> bootstrap);
    if (directory.bootstrap().isEmpty()) {
      directory.close();
      throw new DataDirectoryException("another process has adopted " + files.dataDirectory());
    }
    return directory;
  }

  private static void retainOriginals(EtcdDirectory files) throws IOException {
    Path originals = files.retainOriginals();
    log.atInfo().addKeyValue("original", originals).log("adopted etcd's data directory");
  }

  @Override
  public void close() throws IOException {
    try (lock;
        wal) {
      if (lock.pin().findChange().isEmpty()) {
        FileOperations.deleteTree(scratch());
      }
    }
  }
}
