package io.kvorum.server.apply;

import io.kvorum.lease.LeaseId;
import io.kvorum.proto.command.LogCommand;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.raft.Entry;
import io.kvorum.server.command.CommandCodec;
import io.kvorum.server.command.CommandTraits;
import io.kvorum.server.read.Foresight;
import java.util.List;

/// Predicts the revision after a running command and the committed entries behind it, as far as it
/// is certain and no entry compacts the history. Historical reads need no more than this (decision
/// 19).
///
/// Owned by the thread `apply`.
final class RevisionForecast {
  private final long first;
  private final boolean mayRefusePuts;
  private final CommittedAhead ahead;
  private long index;
  private long revision;
  private boolean isCertain;

  /// @param running a command that has already changed a key. Everything before it is published
  /// @param head the store's revision before the command
  /// @param mayRefusePuts whether an alarm or a missing permission may reject a put
  /// @param ahead limits the forecast to the entries that it has examined
  RevisionForecast(Entry running, long head, boolean mayRefusePuts, CommittedAhead ahead) {
    this.first = running.index();
    this.mayRefusePuts = mayRefusePuts;
    this.ahead = ahead;
    // An expiry creates a revision for each of its leases that has keys.
    this.isCertain =
        CommandCodec.kindOf(running.payload()) != LogCommand.CommandCase.LEASE_EXPIRY
            || CommandCodec.decode(running.payload()).getLeaseExpiry().getLeasesCount() == 1;
    this.index = isCertain ? first : first - 1;
    this.revision = isCertain ? head + 1 : head;
  }

  /// Whether the running command is the entry at `at`.
  boolean beginsAt(long at) {
    return first == at;
  }

  /// Examines further entries, in index order, up to the first one with an uncertain effect.
  void look(List<Entry> entries) {
    for (Entry entry : CommittedAhead.after(index, entries)) {
      if (entry.index() > ahead.index()) {
        return;
      }
      isCertain = isCertain && count(entry);
      if (!isCertain) {
        return;
      }
      index = entry.index();
    }
  }

  /// Counts the revision that the entry creates, if any. Returns false if that is uncertain.
  private boolean count(Entry entry) {
    return switch (CommandTraits.of(CommandCodec.kindOf(entry.payload())).effect()) {
      case NO_KEYS -> true;
      case RANGES, ENDED_LEASES, LATER_REQUESTS -> false;
      case ONE_KEY -> {
        boolean succeeds = succeeds(CommandCodec.decode(entry.payload()).getPut());
        revision += succeeds ? 1 : 0;
        yield succeeds;
      }
    };
  }

  private boolean succeeds(PutRequest put) {
    return !mayRefusePuts
        && !put.getIgnoreValue()
        && !put.getIgnoreLease()
        && (put.getLease() == 0 || ahead.staysAlive(new LeaseId(put.getLease())));
  }

  /// The index of the last entry whose effect is certain.
  long index() {
    return index;
  }

  /// Whether further entries may extend the forecast.
  boolean isOpen() {
    return isCertain;
  }

  Foresight foresight() {
    return new Foresight(ahead.index(), index, revision);
  }
}
