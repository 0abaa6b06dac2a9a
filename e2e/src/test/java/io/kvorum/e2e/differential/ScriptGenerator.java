package io.kvorum.e2e.differential;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.SplittableRandom;

/// Generates an unbounded script from a seed. Each command depends on earlier results, tracked in
/// [ScriptState], so identical results give identical scripts.
final class ScriptGenerator {
  private static final int INITIAL_WRITES = 40;

  private final Rng rng;
  private final ScriptState state = new ScriptState();
  private final KvScript kv;
  private final TxnScript txns;
  private final LeaseScript leases;
  private final WatchScript watches;
  private final AlarmScript alarms;
  private final Queue<Command> planned = new ArrayDeque<>();
  private int generated;

  ScriptGenerator(long seed, LeaseScript.IdAssignment leaseIds) {
    rng = new Rng(new SplittableRandom(seed));
    leases = new LeaseScript(rng, state, leaseIds);
    kv = new KvScript(rng, state, leases);
    txns = new TxnScript(rng, state, kv, leases);
    watches = new WatchScript(rng, state, kv);
    alarms = new AlarmScript(rng, kv, leases);
  }

  ScriptState state() {
    return state;
  }

  /// Returns whether the next command must directly follow the last one.
  boolean isInSequence() {
    return !planned.isEmpty();
  }

  Command next() {
    Command command = planned.poll();
    if (command == null) {
      generated++;
      plan();
      command = planned.remove();
    }
    return command;
  }

  private void plan() {
    if (generated == INITIAL_WRITES + 400 || rng.oneIn(1_500)) {
      planned.addAll(alarms.next());
      return;
    }
    int roll = rng.below(1_000);
    if (generated < INITIAL_WRITES || roll < 230) {
      planned.add(new Command.Put(kv.put()));
    } else if (roll < 300) {
      planned.add(new Command.DeleteRange(kv.deleteRange()));
    } else if (roll < 480) {
      planned.add(new Command.Range(kv.range()));
    } else if (roll < 530) {
      planned.add(new Command.RangeStream(kv.streamedRange()));
    } else if (roll < 780) {
      planned.add(new Command.Txn(txns.next()));
    } else if (roll < 900) {
      planned.addAll(leases.next());
    } else if (roll < 985) {
      planned.add(watches.next());
    } else if (roll < 998) {
      planned.add(new Command.Compact(kv.compaction()));
    } else {
      planned.add(new Command.Put(kv.oversizedPut()));
    }
  }
}
