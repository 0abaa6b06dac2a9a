package io.kvorum.raft.peer;

import io.kvorum.raft.log.LogFile;
import io.kvorum.raft.log.LogFiles;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Persists what the handshake needs to detect a member whose volume has been wiped or rolled back:
/// the store UUID and the latest [Boot] of every member that this one has dialed, and this member's
/// own boot (raft-M12).
///
/// **The problem.** Such a member has forgotten votes and entries, which Raft does not tolerate. It
/// cannot notice that itself, because an old copy of a volume is perfectly consistent.
///
/// **The idea.** The peers remember on its behalf. A member presents its store UUID and its boot in
/// every handshake, and the boot's epoch counts the member's starts. A wiped volume has a new UUID,
/// and a rolled-back one presents a boot that a peer has already seen superseded, so the peer
/// rejects both. Restarting must not be a way around that. The epoch therefore advances only if a
/// peer has accepted the current boot, and no peer rejects it.
///
/// **An example.** The volume of A is copied in epoch 4. A restarts twice, and B records epoch 6.
/// When the copy is put back, A starts epoch 5, which B rejects. A records the rejection, and stays
/// in epoch 5 however often it restarts. If it counted those restarts, it would reach epoch 7, and
/// B would accept it. If the right volume is put back, which has no record of a rejection, A starts
/// epoch 7 and is accepted.
///
/// Everything is stored in a single file, with these fields and sizes in bytes:
///
/// ```
/// magic KVRPEERS 8 | format 4: 4 | count 4 | store uuid of the owner 16
/// its boot epoch 8 | its boot id 8 | whether a peer has accepted that boot 1
/// per member, ascending: member id 8 | store uuid 16 | boot epoch 8 | boot id 8 | rejects 1
/// CRC32C of all preceding bytes 4
/// ```
///
/// Format 3 is still read. It has no boot IDs. For the owner, it has the last epoch that a peer has
/// accepted (8), and for each member, the epoch that the member has rejected, or 0 (8).
///
/// The file is replaced atomically: write a temporary file, fsync, rename, and fsync the directory.
/// After a failed write the on-disk state is unknown, so all further updates fail and the member
/// stops. Used on the `peer-files` thread; only [#all] and [#boot] are thread-safe.
public final class KnownPeers {
  /// Far more than any cluster has, even counting removed members.
  static final int MAX_MEMBERS = 4096;

  static final String FILE = "known-peers";
  private static final String TEMP_FILE = FILE + ".tmp";
  private static final long MAGIC = 0x4b56525045455253L; // KVRPEERS
  private static final int FORMAT_VERSION = 4;
  private static final int HEADER_BYTES = 49;
  private static final int MEMBER_BYTES = 41;
  private static final int OLD_FORMAT_VERSION = 3;
  private static final int OLD_HEADER_BYTES = 40;
  private static final int OLD_MEMBER_BYTES = 40;
  private static final int CRC_BYTES = 4;

  private final LogFiles files;
  private final UUID localStoreUuid;
  private final Map<MemberId, KnownPeer> members = new ConcurrentSkipListMap<>();
  private @Nullable IOException failure;

  private volatile Boot boot = Boot.FIRST;

  /// Whether a dialed peer has accepted [#boot].
  private boolean isAccepted;

  /// The permanent record kept for each peer.
  ///
  /// @param boot the latest boot of the peer that this member has accepted
  /// @param rejects whether the peer has rejected this member's boot, and not accepted it since
  public record KnownPeer(UUID storeUuid, Boot boot, boolean rejects) {
    /// Creates the record of a peer that has presented `identity`.
    public KnownPeer(PeerIdentity identity) {
      this(identity.storeUuid(), identity.boot(), false);
    }
  }

  private KnownPeers(LogFiles files, UUID localStoreUuid) {
    this.files = files;
    this.localStoreUuid = localStoreUuid;
  }

  /// Loads the file, or starts empty if it does not exist.
  ///
  /// @param localStoreUuid this member's store UUID
  /// @throws UnusableKnownPeersException if the file is corrupt, has a newer format, or belongs to
  ///   another member
  public static KnownPeers open(LogFiles files, UUID localStoreUuid) throws IOException {
    KnownPeers peers = new KnownPeers(files, localStoreUuid);
    if (files.list().contains(FILE)) {
      peers.read();
    }
    return peers;
  }

  /// Returns a read-only view of the records.
  public Map<MemberId, KnownPeer> all() {
    return Collections.unmodifiableMap(members);
  }

  Optional<KnownPeer> find(MemberId member) {
    return Optional.ofNullable(members.get(member));
  }

  /// Whether `member` is already known or can be added without exceeding the limit.
  boolean hasCapacityFor(MemberId member) {
    return members.containsKey(member) || members.size() < MAX_MEMBERS;
  }

  /// Returns the boot that this member presents to its peers.
  public Boot boot() {
    return boot;
  }

  /// Advances [#boot] for a new start, before any peer connects. Durable on return.
  ///
  /// The previous boot is kept if no peer has accepted it, or if one still rejects it. Otherwise, a
  /// rolled-back member would be accepted after enough restarts (raft-M12).
  ///
  /// @param logEpoch the log's own count of starts, including this one. The new epoch does not
  ///   exceed it, so the peers also detect a rollback of the log alone, if that is on a separate
  ///   volume
  public void beginBoot(long logEpoch, RandomGenerator random) throws IOException {
    if (isAccepted && members.values().stream().noneMatch(KnownPeer::rejects)) {
      boot = new Boot(Math.min(boot.epoch() + 1, logEpoch), random.nextLong());
      isAccepted = false;
      persist();
    }
  }

  /// Records a peer after each side has accepted the other. Durable on return.
  void save(PeerIdentity peer) throws IOException {
    checkNotFailed();
    KnownPeer known = new KnownPeer(peer);
    if (!known.equals(members.put(peer.member(), known)) || !isAccepted) {
      isAccepted = true;
      persist();
    }
  }

  /// Records that `peer` has rejected this member as stale. Durable on return.
  ///
  /// The boot that the peer has presented is not recorded. The peer could be running on a copy of
  /// the real member's volume, and its boot would then make the real member look rolled back.
  void saveRejection(PeerIdentity peer) throws IOException {
    KnownPeer known =
        find(peer.member()).orElse(new KnownPeer(peer.storeUuid(), new Boot(0, 0), false));
    if (!known.rejects() && hasCapacityFor(peer.member())) {
      members.put(peer.member(), new KnownPeer(known.storeUuid(), known.boot(), true));
      persist();
    }
  }

  /// Drops the rejections by members that have been removed, which could otherwise keep the epoch
  /// from ever advancing again. Durable on return.
  public void dropRejections(Predicate<MemberId> isRemoved) throws IOException {
    for (Map.Entry<MemberId, KnownPeer> member : List.copyOf(members.entrySet())) {
      KnownPeer known = member.getValue();
      if (known.rejects() && isRemoved.test(member.getKey())) {
        members.put(member.getKey(), new KnownPeer(known.storeUuid(), known.boot(), false));
        persist();
      }
    }
  }

  private void checkNotFailed() throws IOException {
    if (failure != null) {
      throw new IOException("an earlier write of " + FILE + " failed", failure);
    }
  }

  private void persist() throws IOException {
    checkNotFailed();
    try {
      write();
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  private void write() throws IOException {
    ByteBuffer bytes =
        ByteBuffer.allocate(HEADER_BYTES + members.size() * MEMBER_BYTES + CRC_BYTES)
            .putLong(MAGIC)
            .putInt(FORMAT_VERSION)
            .putInt(members.size());
    putUuid(bytes, localStoreUuid);
    putBoot(bytes, boot, isAccepted);
    for (Map.Entry<MemberId, KnownPeer> member : members.entrySet()) {
      bytes.putLong(member.getKey().value());
      putUuid(bytes, member.getValue().storeUuid());
      putBoot(bytes, member.getValue().boot(), member.getValue().rejects());
    }
    bytes.putInt(computeCrc(bytes)).flip();
    if (files.list().contains(TEMP_FILE)) {
      files.delete(TEMP_FILE);
    }
    try (LogFile file = files.create(TEMP_FILE)) {
      file.writeFully(bytes, 0);
      file.forceAll();
    }
    files.rename(TEMP_FILE, FILE);
    files.forceDirectory();
  }

  private void read() throws IOException {
    ByteBuffer bytes;
    try (LogFile file = files.openForRead(FILE)) {
      long size = file.size();
      if (size < OLD_HEADER_BYTES + CRC_BYTES
          || size > HEADER_BYTES + (long) MAX_MEMBERS * MEMBER_BYTES + CRC_BYTES) {
        throw corruption("unexpected size: " + size + " bytes");
      }
      bytes = ByteBuffer.allocate((int) size);
      file.readFully(bytes, 0);
    }
    bytes.position(bytes.limit() - CRC_BYTES);
    int expected = computeCrc(bytes);
    if (bytes.getInt() != expected || bytes.rewind().getLong() != MAGIC) {
      throw corruption("checksum mismatch");
    }
    int format = bytes.getInt();
    if (format != FORMAT_VERSION && format != OLD_FORMAT_VERSION) {
      throw new UnusableKnownPeersException(
          "%s has format %d, but this version only supports formats %d and %d"
              .formatted(FILE, format, OLD_FORMAT_VERSION, FORMAT_VERSION));
    }
    int count = bytes.getInt();
    UUID storedUuid = getUuid(bytes);
    if (!storedUuid.equals(localStoreUuid)) {
      throw new UnusableKnownPeersException(
          "%s belongs to the store %s, expected %s".formatted(FILE, storedUuid, localStoreUuid));
    }
    long expectedBytes =
        format == FORMAT_VERSION
            ? HEADER_BYTES + (long) count * MEMBER_BYTES
            : OLD_HEADER_BYTES + (long) count * OLD_MEMBER_BYTES;
    if (bytes.limit() != expectedBytes + CRC_BYTES) {
      throw corruption("unexpected size: " + bytes.limit() + " bytes for " + count + " members");
    }
    if (format == FORMAT_VERSION) {
      readRecords(bytes, count);
    } else {
      readOldRecords(bytes, count);
    }
  }

  private void readRecords(ByteBuffer bytes, int count) {
    boot = getBoot(bytes);
    isAccepted = bytes.get() != 0;
    for (int i = 0; i < count; i++) {
      members.put(
          new MemberId(bytes.getLong()),
          new KnownPeer(getUuid(bytes), getBoot(bytes), bytes.get() != 0));
    }
  }

  /// A peer may have recorded the epoch after the accepted one, so that is presented, without an
  /// ID.
  private void readOldRecords(ByteBuffer bytes, int count) {
    long epoch = bytes.getLong() + 1;
    for (int i = 0; i < count; i++) {
      MemberId member = new MemberId(bytes.getLong());
      UUID storeUuid = getUuid(bytes);
      Boot known = new Boot(bytes.getLong(), 0);
      long rejectedEpoch = bytes.getLong();
      members.put(member, new KnownPeer(storeUuid, known, rejectedEpoch != 0));
      epoch = rejectedEpoch == 0 ? epoch : Math.min(epoch, rejectedEpoch);
    }
    boot = new Boot(epoch, 0);
  }

  private static UnusableKnownPeersException corruption(String detail) {
    return UnusableKnownPeersException.corrupt("%s is corrupt: %s".formatted(FILE, detail));
  }

  private static int computeCrc(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.duplicate().flip());
    return (int) crc.getValue();
  }

  private static void putUuid(ByteBuffer bytes, UUID uuid) {
    bytes.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
  }

  private static UUID getUuid(ByteBuffer bytes) {
    return new UUID(bytes.getLong(), bytes.getLong());
  }

  private static void putBoot(ByteBuffer bytes, Boot boot, boolean flag) {
    bytes.putLong(boot.epoch()).putLong(boot.id()).put((byte) (flag ? 1 : 0));
  }

  private static Boot getBoot(ByteBuffer bytes) {
    return new Boot(bytes.getLong(), bytes.getLong());
  }
}
