package io.kvorum.chain;

import com.google.protobuf.ByteString;
import io.kvorum.chain.StoreModel.Write;
import io.kvorum.e2e.Directories;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// The steps that read or erase the undo window. The expected writes follow spec/admin.md §4.4.
record UndoSteps(Chain chain) {
  private static final Pattern EARLIER_COPY = Pattern.compile("(\\S+) is an earlier copy");

  /// Reverts one revision, which may have been compacted.
  void undo() throws IOException {
    long target = pickTarget();
    long revision =
        chain.model.eventsAfter(target).findFirst().orElseThrow().getKv().getModRevision();
    run("undo", RandomWrites.PREFIX, "--prefix", "--rev=" + revision);
    chain.model.apply(revert(revision - 1, revision));
  }

  void rollBack() throws IOException {
    long target = pickTarget();
    run("rollback", RandomWrites.PREFIX, "--prefix", "--to=" + target);
    chain.model.apply(revert(target, chain.model.revision()));
  }

  void purge() throws IOException {
    StoreModel model = chain.model;
    List<Long> revisions = model.undoableRevisions();
    long revision = revisions.get(chain.random.nextInt(revisions.size()));
    try {
      run("purge", revision);
    } catch (IOException e) {
      deleteEarlierCopies(e);
      run("purge", revision);
    }
    model.compacted = Math.max(model.compacted, revision);
    model.undoLimit = Math.max(model.undoLimit, revision);
  }

  /// A switch, a revert and a repair keep the old files. A purge names them, and fails until an
  /// operator has deleted them.
  private static void deleteEarlierCopies(IOException purgeFailure) throws IOException {
    List<MatchResult> copies = EARLIER_COPY.matcher(purgeFailure.toString()).results().toList();
    if (copies.isEmpty()) {
      throw purgeFailure;
    }
    for (MatchResult copy : copies) {
      Directories.delete(Path.of(copy.group(1)));
    }
  }

  /// Returns a revision that the member must still have, and that is not the current one.
  private long pickTarget() {
    chain.writes().changeKeys();
    List<Long> revisions = chain.model.undoableRevisions();
    return revisions.get(chain.random.nextInt(revisions.size() - 1));
  }

  /// Returns the writes that undo the changes after `target` and up to `base`. Keys with a lease,
  /// and those that have changed after `base`, are skipped.
  private List<Write> revert(long target, long base) {
    NavigableSet<ByteString> keys = new TreeSet<>(chain.model.keysAt(target).navigableKeySet());
    keys.addAll(chain.model.keysAt(base).keySet());
    return keys.stream()
        .filter(key -> key.toStringUtf8().startsWith(RandomWrites.PREFIX))
        .filter(key -> !value(key, target).equals(value(key, base)))
        .filter(key -> !hasLease(key, target) && !hasLease(key, base))
        .filter(key -> !hasChangedAfter(key, base))
        .map(key -> new Write(key, value(key, target), 0))
        .toList();
  }

  private Optional<ByteString> value(ByteString key, long revision) {
    return Optional.ofNullable(chain.model.keysAt(revision).get(key)).map(KeyValue::getValue);
  }

  private boolean hasLease(ByteString key, long revision) {
    return chain.model.keysAt(revision).getOrDefault(key, KeyValue.getDefaultInstance()).getLease()
        != 0;
  }

  private boolean hasChangedAfter(ByteString key, long base) {
    return chain.model.eventsAfter(base).anyMatch(it -> it.getKv().getKey().equals(key));
  }

  private void run(Object... arguments) throws IOException {
    chain.note("  %s", Chain.strings(arguments));
    List<String> command = chain.node.command(chain.model, arguments);
    command.add("--yes");
    chain.kvorum.ctl(command);
  }
}
