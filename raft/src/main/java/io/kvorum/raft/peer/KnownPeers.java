package io.kvorum.raft.peer;

import io.kvorum.raft.log.LogFile;
import io.kvorum.raft.log.LogFiles;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Persists the store UUID and highest boot epoch of every member that this one has dialed, in a
/// single file.
///
/// ```
/// magic KVRPEERS 8 | format 4: 3 | count 4 | store uuid of the owner 16 | its accepted epoch 8
/// per member, ascending: member id 8 | store uuid 16 | boot epoch 8 | rejected epoch 8, or 0
/// CRC32C of all preceding bytes 4
/// ```
///
/// The file is replaced atomically: write a temporary file, fsync, rename, and fsync the directory.
/// After a failed write the on-disk state is unknown, so all further updates fail and the member
/// stops. Used on the `peer-files` thread; only [#all] and [#presentedEpoch] are thread-safe.
public final class KnownPeers {
  /// Far more than any cluster has, even counting removed members.
  static final int MAX_MEMBERS = 4096;

  static final String FILE = "known-peers";
  private static final String TEMP_FILE = FILE + ".tmp";
  private static final long MAGIC = 0x4b56525045455253L; // KVRPEERS
  private static final int FORMAT_VERSION = 3;
  private static final int HEADER_BYTES = 40;
  private static final int MEMBER_BYTES = 40;
  private static final int CRC_BYTES = 4;

  private final LogFiles files;
  private final UUID localStoreUuid;
  private final Map<MemberId, KnownPeer> members = new ConcurrentSkipListMap<>();
  private @Nullable IOException failure;

  /// The latest boot epoch of this member in which a peer has accepted it.
  private volatile long acceptedEpoch;

  /// The permanent record kept for each peer.
  ///
  /// @param bootEpoch the highest boot epoch seen
  /// @param rejectedEpoch the epoch that this member presented when the peer first rejected it as
  ///   stale, unless the peer has accepted it since
  public record KnownPeer(UUID storeUuid, long bootEpoch, OptionalLong rejectedEpoch) {
    public KnownPeer(UUID storeUuid, long bootEpoch) {
      this(storeUuid, bootEpoch, OptionalLong.empty());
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

  /// Records a peer after each side has accepted the other. Durable on return.
  void save(PeerIdentity peer, long ownEpoch) throws IOException {
    put(peer.member(), new KnownPeer(peer.storeUuid(), peer.bootEpoch()), ownEpoch);
  }

  /// Records that `peer` has rejected this member as stale. The peer's own epoch is not recorded,
  /// because the peer may be a clone. Durable on return.
  void saveRejection(PeerIdentity peer, long ownEpoch) throws IOException {
    KnownPeer known = find(peer.member()).orElse(new KnownPeer(peer.storeUuid(), 0));
    if (known.rejectedEpoch().isEmpty() && hasCapacityFor(peer.member())) {
      put(
          peer.member(),
          new KnownPeer(
              known.storeUuid(), known.bootEpoch(), OptionalLong.of(presentedEpoch(ownEpoch))),
          acceptedEpoch);
    }
  }

  /// Returns the boot epoch to present to peers. Restarts must not raise it until it passes, so it
  /// advances only once a peer has accepted it, and while no rejection stands (raft-M12).
  public long presentedEpoch(long ownEpoch) {
    return members.values().stream()
        .flatMapToLong(known -> known.rejectedEpoch().stream())
        .reduce(Math.min(ownEpoch, acceptedEpoch + 1), Math::min);
  }

  /// Drops the rejections by members that have been removed. Durable on return.
  void dropRejections(Predicate<MemberId> isRemoved) throws IOException {
    for (Map.Entry<MemberId, KnownPeer> member : members.entrySet()) {
      KnownPeer known = member.getValue();
      if (known.rejectedEpoch().isPresent() && isRemoved.test(member.getKey())) {
        put(member.getKey(), new KnownPeer(known.storeUuid(), known.bootEpoch()), acceptedEpoch);
      }
    }
  }

  private void put(MemberId member, KnownPeer knownPeer, long nextAcceptedEpoch)
      throws IOException {
    if (failure != null) {
      throw new IOException("an earlier write of " + FILE + " failed", failure);
    }
    if (knownPeer.equals(members.put(member, knownPeer)) && nextAcceptedEpoch == acceptedEpoch) {
      return;
    }
    try {
      write(nextAcceptedEpoch);
      acceptedEpoch = nextAcceptedEpoch;
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  private void write(long nextAcceptedEpoch) throws IOException {
    ByteBuffer bytes =
        ByteBuffer.allocate(HEADER_BYTES + members.size() * MEMBER_BYTES + CRC_BYTES)
            .putLong(MAGIC)
            .putInt(FORMAT_VERSION)
            .putInt(members.size());
    putUuid(bytes, localStoreUuid);
    bytes.putLong(nextAcceptedEpoch);
    for (Map.Entry<MemberId, KnownPeer> member : members.entrySet()) {
      bytes.putLong(member.getKey().value());
      putUuid(bytes, member.getValue().storeUuid());
      bytes.putLong(member.getValue().bootEpoch());
      bytes.putLong(member.getValue().rejectedEpoch().orElse(0));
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
      if (size < HEADER_BYTES + CRC_BYTES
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
    if (format != FORMAT_VERSION) {
      throw new UnusableKnownPeersException(
          "%s has format %d, but this version only supports format %d"
              .formatted(FILE, format, FORMAT_VERSION));
    }
    int count = bytes.getInt();
    UUID storedUuid = getUuid(bytes);
    if (!storedUuid.equals(localStoreUuid)) {
      throw new UnusableKnownPeersException(
          "%s belongs to the store %s, expected %s".formatted(FILE, storedUuid, localStoreUuid));
    }
    acceptedEpoch = bytes.getLong();
    if (bytes.remaining() != (long) count * MEMBER_BYTES + CRC_BYTES) {
      throw corruption("unexpected size: " + bytes.limit() + " bytes for " + count + " members");
    }
    for (int i = 0; i < count; i++) {
      members.put(
          new MemberId(bytes.getLong()),
          new KnownPeer(getUuid(bytes), bytes.getLong(), getEpoch(bytes)));
    }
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

  private static OptionalLong getEpoch(ByteBuffer bytes) {
    long epoch = bytes.getLong();
    return epoch == 0 ? OptionalLong.empty() : OptionalLong.of(epoch);
  }
}
