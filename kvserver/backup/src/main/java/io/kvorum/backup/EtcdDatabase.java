package io.kvorum.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/// The parts of a database or a backup that describe its cluster (spec/snapshot-file.md §3). A
/// restore drops them, but a switch in place needs them.
public record EtcdDatabase(BackupFile file) {
  private static final String CLUSTER_VERSION = "clusterVersion";
  private static final int BUFFER_BYTES = 256 << 10;

  /// Returns the last applied entry. Its term is 0 if the file was written before etcd 3.5.
  public EntryId appliedEntry() throws CorruptBackupException {
    return new EntryId(number("term"), number("consistent_index"));
  }

  private long number(String name) throws CorruptBackupException {
    byte[] value = file.value(Bucket.META, name);
    if (value.length == 0) {
      return 0;
    }
    if (value.length != Long.BYTES || value[0] < 0) {
      throw new CorruptBackupException(name + " is corrupt");
    }
    return ByteBuffer.wrap(value).getLong();
  }

  /// Returns the later of the storage version and the cluster version.
  public Optional<ApiVersion> version() throws CorruptBackupException {
    String clusterVersion = new String(file.value(Bucket.CLUSTER, CLUSTER_VERSION), ISO_8859_1);
    return Stream.of(file.storageVersion(), clusterVersion)
        .flatMap(version -> ApiVersion.parse(version).stream())
        .max(ApiVersion::compareTo);
  }

  /// Returns the ID of the incarnation that wrote the file, or an empty string if it names none.
  public String incarnation() throws CorruptBackupException {
    return file.incarnation();
  }

  /// Returns the current and the removed members.
  public Membership membership() throws IOException {
    List<String> members = new ArrayList<>();
    file.forEach(Bucket.MEMBERS, (id, json) -> members.add(new String(json, UTF_8)));
    Membership.Builder membership = Membership.newBuilder().setVersion(ClusterState.FORMAT_VERSION);
    file.forEach(
        Bucket.MEMBERS_REMOVED,
        (id, unused) -> {
          try {
            membership.addRemoved(Long.parseUnsignedLong(new String(id, ISO_8859_1), 16));
          } catch (NumberFormatException e) {
            throw new CorruptBackupException("the ID of a removed member is corrupt", e);
          }
        });
    return ClusterState.withMembers(
        membership.build(), MemberListJson.read("[" + String.join(",", members) + "]"));
  }

  /// Returns the active alarms.
  public Alarms alarms() throws CorruptBackupException {
    List<AlarmMember> rows = new ArrayList<>();
    file.forEach(
        Bucket.ALARM, (key, unused) -> rows.add(BackupFile.parse(key, AlarmMember.parser())));
    Alarms alarms = Alarms.NONE;
    for (AlarmMember row : rows) {
      if (row.getAlarm() == AlarmType.NOSPACE || row.getAlarm() == AlarmType.CORRUPT) {
        Alarms.Alarm alarm = new Alarms.Alarm(new MemberId(row.getMemberID()), row.getAlarm());
        alarms = alarms.with(alarm, OptionalLong.empty());
      }
    }
    return alarms;
  }

  /// Durably writes a copy that names no version, so that etcd 3.5 and later accept it as their
  /// own.
  public void copyWithoutVersion(Path target) throws IOException {
    Set<String> dropped = Set.of(CLUSTER_VERSION, "storageVersion", BackupFile.INCARNATION_KEY);
    try (FileChannel channel =
        PrivateFiles.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      channel.position(2L * BoltFormat.PAGE_BYTES); // after the meta pages
      BoltWriter writer =
          new BoltWriter(new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES));
      for (Bucket bucket : Bucket.values()) {
        boolean isFiltered = bucket == Bucket.META || bucket == Bucket.CLUSTER;
        BoltCursor rows = file.rows(BackupFile.bucketName(bucket));
        while (rows.next()) {
          if (!isFiltered || !dropped.contains(new String(rows.key(), ISO_8859_1))) {
            writer.put(
                UnsafeByteOperations.unsafeWrap(rows.key()),
                UnsafeByteOperations.unsafeWrap(rows.value()));
          }
        }
        writer.finish(bucket);
      }
      BoltWriter.Header header = writer.finish();
      header.metaPages().writeTo(Channels.newOutputStream(channel.position(0)));
      channel.force(true);
    }
  }
}
