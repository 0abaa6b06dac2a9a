package io.kvorum.raft.simulation;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/// A model of the log that results from storage commands. Keeps a prefix hash per index, so two
/// images with equal hashes at an index have the same entries up to it.
final class LogImage {
  private long baseIndex;
  // Slot i belongs to index baseIndex + i; slot 0 is the base itself.
  private long[] terms = new long[256];
  private long[] hashes = new long[256];
  private boolean[] isConfigEntry = new boolean[256];
  private int size = 1;
  private TermAndVote termAndVote;
  private long commitIndex;

  /// Creates a log that contains only the bootstrap marker.
  LogImage(EntryId bootstrapId) {
    baseIndex = bootstrapId.index();
    terms[0] = bootstrapId.term();
    hashes[0] = bootstrapHash(bootstrapId);
    termAndVote = new TermAndVote(bootstrapId.term(), Optional.empty());
    commitIndex = bootstrapId.index();
  }

  LogImage(LogImage other) {
    baseIndex = other.baseIndex;
    terms = other.terms.clone();
    hashes = other.hashes.clone();
    isConfigEntry = other.isConfigEntry.clone();
    size = other.size;
    termAndVote = other.termAndVote;
    commitIndex = other.commitIndex;
  }

  static long bootstrapHash(EntryId bootstrapId) {
    return bootstrapId.index();
  }

  static long hashAfter(long prefixHash, Entry entry) {
    long hash = mix(prefixHash, entry.term());
    hash = mix(hash, entry.index());
    return mix(hash, 31L * entry.payload().hashCode() + entry.kind().code());
  }

  static long mix(long hash, long value) {
    long mixed = (hash ^ value) * 0x9e3779b97f4a7c15L;
    return mixed ^ (mixed >>> 29);
  }

  long baseIndex() {
    return baseIndex;
  }

  long lastIndex() {
    return baseIndex + size - 1;
  }

  EntryId last() {
    return new EntryId(terms[size - 1], lastIndex());
  }

  TermAndVote termAndVote() {
    return termAndVote;
  }

  long commitIndex() {
    return commitIndex;
  }

  boolean covers(long index) {
    return index >= baseIndex && index <= lastIndex();
  }

  long termAt(long index) {
    return terms[slot(index)];
  }

  long hashAt(long index) {
    return hashes[slot(index)];
  }

  boolean isConfigurationAt(long index) {
    return isConfigEntry[slot(index)];
  }

  /// How many different terms its entries have. Entries of one term are consecutive.
  int countTerms() {
    int count = 1;
    for (int slot = 1; slot < size; slot++) {
      count += terms[slot] == terms[slot - 1] ? 0 : 1;
    }
    return count;
  }

  /// Whether the image has the same last entry, term and vote as a recovered log.
  boolean matchesRecovered(EntryId recoveredLast, TermAndVote recoveredTermAndVote) {
    return lastIndex() == recoveredLast.index()
        && terms[size - 1] == recoveredLast.term()
        && termAndVote.equals(recoveredTermAndVote);
  }

  /// @param prefixHash returns the hash of everything up to a marker that replaces the log
  void apply(Persist command, LongUnaryOperator prefixHash) {
    if (command.snapshot().isPresent()) {
      SnapshotMetadata marker = command.snapshot().get();
      EntryId id = marker.id();
      if (id.index() > lastIndex()
          || (id.index() >= baseIndex && termAt(id.index()) != id.term())) {
        baseIndex = id.index();
        terms[0] = id.term();
        hashes[0] = prefixHash.applyAsLong(id.index());
        isConfigEntry[0] = false;
        size = 1;
      }
    }
    for (Entry entry : command.entries()) {
      SimulationFailureException.check(
          entry.index() > baseIndex && entry.index() <= lastIndex() + 1,
          "raft-I7",
          "entry %s does not fit a log of (%d, %d]",
          entry.id(),
          baseIndex,
          lastIndex());
      size = slot(entry.index());
      append(entry);
    }
    command
        .hardState()
        .ifPresent(state -> {
          termAndVote = state.termAndVote();
          commitIndex = state.commitIndex();
        });
  }

  private void append(Entry entry) {
    if (size == terms.length) {
      terms = Arrays.copyOf(terms, size * 2);
      hashes = Arrays.copyOf(hashes, size * 2);
      isConfigEntry = Arrays.copyOf(isConfigEntry, size * 2);
    }
    terms[size] = entry.term();
    hashes[size] = hashAfter(hashes[size - 1], entry);
    isConfigEntry[size] = entry.kind() == EntryKind.CONFIGURATION;
    size++;
  }

  private int slot(long index) {
    return (int) (index - baseIndex);
  }
}
