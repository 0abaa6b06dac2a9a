package io.kvorum.raft.simulation;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.ReplacementPolicy;
import java.util.Set;
import java.util.TreeSet;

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
  private long replacements; // a bit for each learner that is to be promoted (raft-M16)
  private long divergence;
  private long snapshotIndex;
  private boolean isAltered;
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
    copy.replacements = replacements;
    copy.divergence = divergence;
    copy.snapshotIndex = snapshotIndex;
    copy.isAltered = isAltered;
    copy.revision = revision;
    copy.prefixHash = prefixHash;
    return copy;
  }

  KvState copyForSnapshot() {
    KvState copy = copy();
    copy.snapshotIndex = appliedIndex();
    return copy;
  }

  /// The index of the latest snapshot that this state descends from, or 0.
  long snapshotIndex() {
    return snapshotIndex;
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

  /// The learners that stand in for a replaced voter.
  Set<MemberId> replacements() {
    Set<MemberId> marked = new TreeSet<>(configuration.learners());
    marked.removeIf(member -> (replacements >>> member.value() & 1) == 0);
    return marked;
  }

  /// Makes [#stateHash] differ from now on. Each fault has its own nonzero `cause`.
  void diverge(long cause) {
    divergence = cause;
  }

  /// The fault that this state has diverged by, or 0. Members cannot see it.
  long divergence() {
    return divergence;
  }

  /// Changes the stored data but not the hash, which only a verification of the files reveals.
  void alter() {
    isAltered = true;
  }

  boolean isAltered() {
    return isAltered;
  }

  boolean isCorrect() {
    return divergence == 0 && !isAltered;
  }

  /// The hash that members compare.
  long stateHash() {
    return LogImage.mix(contentHash(), divergence);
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
      ConfigChangeCodec.decodeReplacement(entry.payload())
          .ifPresentOrElse(
              this::replace, () -> reconfigure(ConfigChangeCodec.decode(entry.payload())));
    } else if (entry.payload().size() >= PUT_BYTES) {
      revision++;
      int key = entry.payload().byteAt(Long.BYTES) & (KEYS - 1);
      tokens[key] = tokenOf(entry.payload());
      modRevisions[key] = revision;
    }
  }

  /// Repeats the checks that depend only on the log, as the server does.
  private void replace(Replacement replacement) {
    MemberId target = replacement.target();
    Set<MemberId> others = new TreeSet<>(configuration.members());
    others.remove(target);
    if (ReplacementPolicy.decide(configuration, target, others, replacements())
        == ReplacementPolicy.Verdict.ALLOWED) {
      if (configuration.isVoter(target) || replacements().contains(target)) {
        replacements |= 1L << replacement.successor().value();
      }
      reconfigure(replacement.change());
    }
  }

  private void reconfigure(ConfigChange change) {
    Configuration before = configuration;
    configuration = ConfigChangeCodec.applyTo(before, change);
    for (MemberId member : before.members()) {
      removedMembers |= configuration.members().contains(member) ? 0 : 1L << member.value();
    }
    for (MemberId voter : configuration.voters()) {
      replacements &= ~(1L << voter.value());
    }
  }

  /// The token of the proposal that contained a put.
  static long tokenOf(ByteString payload) {
    return payload.asReadOnlyByteBuffer().getLong(0);
  }
}
