package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.peer.Boot;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory.Position;
import io.kvorum.replica.data.StoreIdentity;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// What a starting member knows about itself.
///
/// @param peerUrls sorted
/// @param incarnation that of the directory; [Incarnation#NONE] if it is empty, or does not say
/// @param lastCommitted supplies the last entry that the directory knows to be committed, or
///   [Position#NONE]. It reads the log, so it is asked only if the directory is in doubt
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
  /// @param conflict why it must not form a cluster, whatever its origin
  record Empty(Origin origin, Optional<String> conflict) implements Directory {
    Empty(Origin origin) {
      this(origin, Optional.empty());
    }

    @Override
    public Optional<StoreIdentity> identity() {
      return Optional.empty();
    }
  }

  /// A directory in which the member itself has found nothing wrong.
  ///
  /// @param boot the latest start that it has presented to its peers
  /// @param hasOtherVoters whether there are other voters, which would know of a later one
  record Usable(StoreIdentity store, Boot boot, boolean hasOtherVoters) implements Directory {
    @Override
    public Optional<StoreIdentity> identity() {
      return Optional.of(store);
    }
  }

  /// A directory that has lost part of what its member has promised to keep.
  record Stale(Optional<StoreIdentity> identity) implements Directory {}

  /// What the configuration allows a member with an empty directory to do if no cluster knows it.
  enum Origin {
    NEW_CLUSTER,
    /// Nothing: an operator must add it.
    EXISTING_CLUSTER,
    JOIN
  }
}
