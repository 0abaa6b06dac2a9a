package io.kvorum.raft.simulation;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;

/// The state machine: sixteen keys, a revision that counts puts, the configuration, and a running
/// hash of everything that was applied.
///
/// The payload of a put is the token of its proposal and a key; further bytes only make it longer.
final class KvState {
  static final int PUT_BYTES = Long.BYTES + 1;
  private static final int KEYS = 16;

  private final long[] tokens = new long[KEYS];
  private final long[] modRevisions = new long[KEYS];
  private EntryId applied;
  private Configuration configuration;
  private long removedMembers; // a bit for each id, never cleared (raft-M11)
  private long revision;
  private long prefixHash;

  KvState(EntryId applied, Configuration configuration) {
    this.applied = applied;
    this.configuration = configuration;
    this.prefixHash = LogImage.bootstrapHash(applied);
  }

  KvState copy() {
    KvState copy = new KvState(applied, configuration);
    System.arraycopy(tokens, 0, copy.tokens, 0, KEYS);
    System.arraycopy(modRevisions, 0, copy.modRevisions, 0, KEYS);
    copy.removedMembers = removedMembers;
    copy.revision = revision;
    copy.prefixHash = prefixHash;
    return copy;
  }

  EntryId applied() {
    return applied;
  }

  long appliedIndex() {
    return applied.index();
  }

  Configuration configuration() {
    return configuration;
  }

  /// Whether `member` was removed, after which its connections are rejected.
  boolean hasRemoved(MemberId member) {
    return (removedMembers >>> member.value() & 1) == 1;
  }

  long revision() {
    return revision;
  }

  /// Equal on two members if and only if they have applied the same entries.
  long prefixHash() {
    return prefixHash;
  }

  /// A hash of the keys and values alone.
  long contentHash() {
    long hash = revision;
    for (int key = 0; key < KEYS; key++) {
      hash = LogImage.mix(LogImage.mix(hash, tokens[key]), modRevisions[key]);
    }
    return hash;
  }

  /// Applies the next entry. An illegal membership change has no effect.
  void apply(Entry entry) {
    applied = entry.id();
    prefixHash = LogImage.hashAfter(prefixHash, entry);
    if (entry.kind() == EntryKind.CONFIGURATION) {
      Configuration before = configuration;
      configuration = ConfigChangeCodec.applyTo(before, ConfigChangeCodec.decode(entry.payload()));
      for (MemberId member : before.members()) {
        removedMembers |= configuration.members().contains(member) ? 0 : 1L << member.value();
      }
    } else if (entry.payload().size() >= PUT_BYTES) {
      revision++;
      int key = entry.payload().byteAt(Long.BYTES) & (KEYS - 1);
      tokens[key] = tokenOf(entry.payload());
      modRevisions[key] = revision;
    }
  }

  /// The token of the proposal that contained a put.
  static long tokenOf(ByteString payload) {
    return payload.asReadOnlyByteBuffer().getLong(0);
  }
}
