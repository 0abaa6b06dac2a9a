package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.peer.Boot;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory.Position;
import io.kvorum.replica.data.StoreIdentity;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// What a starting member knows about itself. Together with a [ClusterView], it is the input of
/// [StartupPolicy]. [StalenessMonitor] describes a running member in the same way.
///
/// @param peerUrls the URLs by which the cluster knows the member, sorted
/// @param incarnation the incarnation that wrote the directory; [Incarnation#NONE] if the directory
///   is empty, or has no record of it
/// @param lastCommitted supplies the last entry that the directory knows to be committed, or
///   [Position#NONE]. It scans the log, so it is called only if the directory may have to be given
///   up
record StartingMember(
    String name,
    List<String> peerUrls,
    Directory directory,
    Incarnation incarnation,
    Supplier<Position> lastCommitted) {
  StartingMember {
    peerUrls = List.copyOf(peerUrls);
  }

  /// The state of the data directory.
  sealed interface Directory {
    /// Returns empty if the directory has no readable identity.
    Optional<StoreIdentity> identity();
  }

  /// A directory without data.
  ///
  /// @param conflict a description of any evidence that the cluster has been formed before, such as
  ///   a bootstrap marker. If it is present, the member must not bootstrap a new cluster
  record Empty(Origin origin, Optional<String> conflict) implements Directory {
    Empty(Origin origin) {
      this(origin, Optional.empty());
    }

    @Override
    public Optional<StoreIdentity> identity() {
      return Optional.empty();
    }
  }

  /// A directory in which the member itself has found nothing wrong. Its peers can still reveal
  /// that it is stale.
  ///
  /// @param boot the member's latest start, according to the directory
  /// @param hasOtherVoters whether the directory lists other voters, which may have recorded a
  ///   later start, and are therefore worth waiting for
  record Usable(StoreIdentity store, Boot boot, boolean hasOtherVoters) implements Directory {
    @Override
    public Optional<StoreIdentity> identity() {
      return Optional.of(store);
    }
  }

  /// A directory that may have lost votes or log entries, so that its member ID must not be used
  /// again.
  record Stale(Optional<StoreIdentity> identity) implements Directory {}

  /// What the configuration allows a member with an empty directory to do if no cluster knows it.
  enum Origin {
    /// It may bootstrap the cluster together with the other initial members.
    NEW_CLUSTER,
    /// It must wait for an operator to add it.
    EXISTING_CLUSTER,
    /// It may add itself as a learner, because it has `--join`.
    JOIN
  }
}
