package io.kvorum.chain;

/// A way in which a store's contents get into other files, or are changed other than by a client.
/// Each begins and ends with a cluster of one running member.
enum Step {
  RESTORE_ONLINE_BACKUP(Runs.EITHER, chain -> new BackupSteps(chain).restoreOnlineBackup()),
  RESTORE_OFFLINE_BACKUP(Runs.KVORUM, chain -> new BackupSteps(chain).restoreOfflineBackup()),
  RESTORE_BY_ETCDUTL(Runs.EITHER, chain -> new BackupSteps(chain).restoreByEtcdutl()),
  RESTORE_ARCHIVE(Runs.KVORUM, chain -> new BackupSteps(chain).restoreArchive()),
  START_ON_RELEASED_DIRECTORY(Runs.EITHER, chain -> new BackupSteps(chain).passThroughRelease()),
  SWITCH_IN_PLACE(Runs.ETCD, chain -> new ClusterSteps(chain).switchInPlace()),
  REVERT(Runs.KVORUM, chain -> new ClusterSteps(chain).revert()),
  PROMOTE_STANDBY(Runs.EITHER, chain -> new ClusterSteps(chain).promoteStandby()),
  JOIN(Runs.KVORUM, chain -> new ClusterSteps(chain).replaceByJoining()),
  REPAIR(Runs.KVORUM, chain -> new ClusterSteps(chain).repair()),
  FORCE_NEW_CLUSTER(Runs.KVORUM, chain -> new ClusterSteps(chain).forceNewCluster()),
  UNDO(Runs.KVORUM, chain -> new UndoSteps(chain).undo()),
  ROLLBACK(Runs.KVORUM, chain -> new UndoSteps(chain).rollBack()),
  PURGE(Runs.KVORUM, chain -> new UndoSteps(chain).purge());

  /// The server that must be running before a step.
  private enum Runs {
    KVORUM,
    ETCD,
    EITHER
  }

  private interface Action {
    void run(Chain chain) throws Exception;
  }

  private final Runs runs;

  @SuppressWarnings("ImmutableEnumChecker") // the actions have no state
  private final Action action;

  Step(Runs runs, Action action) {
    this.runs = runs;
    this.action = action;
  }

  boolean canFollow(Node node) {
    return runs == Runs.EITHER || node.isEtcd() == (runs == Runs.ETCD);
  }

  void run(Chain chain) throws Exception {
    action.run(chain);
  }
}
