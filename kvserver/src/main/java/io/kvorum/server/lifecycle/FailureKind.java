package io.kvorum.server.lifecycle;

import io.kvorum.common.DirectoryChangedException;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.LogRolledBackException;
import io.kvorum.raft.RaftRecoveryException;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.raft.peer.UnusableKnownPeersException;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.integrity.DivergedStateException;
import java.io.IOException;
import java.util.Optional;

/// Why a member has failed, or could not start. The kind decides the recovery, the exit status and
/// the advice to the operator. [#of] is the only place where exceptions are inspected for that.
public enum FailureKind {
  /// A file of the store is corrupt or missing.
  DAMAGED_STORE,
  /// The store is readable, but a majority of the voters has another state.
  DIVERGED_STORE,
  /// The log, the identity or the record of known peers is corrupt or missing.
  LOST_LOG,
  /// The leader knows of entries that this member has acknowledged and no longer has.
  ROLLED_BACK_LOG,
  /// The peers have rejected the data directory.
  REJECTED_DIRECTORY,
  /// Another volume, or none, has taken the place of the data or log directory.
  CHANGED_DIRECTORY,
  DISK_FULL,
  TOO_MANY_OPEN_FILES,
  /// The store cannot be read or written.
  STORE_IO_ERROR,
  /// Any other file or socket cannot be used.
  IO_ERROR,
  /// The cluster uses a feature that this build does not support.
  UPGRADE_REQUIRED,
  /// A bug, or a problem with the environment that the message describes.
  OTHER;

  /// Classifies an exception by its type. One that only adds context has the kind of its cause.
  public static FailureKind of(Throwable failure) {
    return switch (failure) {
      case StorageException e -> of(e.kind());
      case StoreOpenException e ->
          switch (e.reason()) {
            case UNREADABLE, DISK_FULL -> of(StorageException.kindOf(e));
            case LOCKED, UNSUPPORTED_FORMAT, NO_NATIVE_LIBRARY -> IO_ERROR;
          };
      case UnusableLogException e ->
          switch (e.reason()) {
            case MISSING, CORRUPT, GAP -> LOST_LOG;
            case LOCKED, ALREADY_EXISTS, IDENTITY_MISMATCH, UNSUPPORTED_FORMAT -> IO_ERROR;
          };
      case UnusableKnownPeersException e -> e.isCorrupt() ? LOST_LOG : IO_ERROR;
      case DataDirectoryException e when e.isStale() -> LOST_LOG;
      case RaftRecoveryException e -> LOST_LOG;
      case LogRolledBackException e -> ROLLED_BACK_LOG;
      case DirectoryRejectedException e -> REJECTED_DIRECTORY;
      case DirectoryChangedException e -> CHANGED_DIRECTORY;
      case DivergedStateException e -> DIVERGED_STORE;
      case IncompatibleVersionException e -> UPGRADE_REQUIRED;
      case InvariantViolationException e -> OTHER;
      case IOException e when ofCause(e) == OTHER ->
          StorageException.kindOf(e) == StorageException.Kind.IO_ERROR
              ? IO_ERROR
              : of(StorageException.kindOf(e));
      default -> ofCause(failure);
    };
  }

  private static FailureKind ofCause(Throwable wrapper) {
    Throwable cause = wrapper.getCause();
    return cause == null ? OTHER : of(cause);
  }

  private static FailureKind of(StorageException.Kind kind) {
    return switch (kind) {
      case CORRUPTION -> DAMAGED_STORE;
      case DISK_FULL -> DISK_FULL;
      case TOO_MANY_OPEN_FILES -> TOO_MANY_OPEN_FILES;
      case IO_ERROR -> STORE_IO_ERROR;
    };
  }

  /// Returns whether the stored state is wrong, as opposed to inaccessible, so that a snapshot
  /// would help.
  public boolean isDamage() {
    return this == DAMAGED_STORE || this == DIVERGED_STORE;
  }

  /// Returns whether the member may have lost votes or entries, and must not return under its ID
  /// (raft-M12).
  public boolean isStale() {
    return this == LOST_LOG || this == ROLLED_BACK_LOG || this == REJECTED_DIRECTORY;
  }

  /// Returns what an operator should do about a storage failure from which the server does not
  /// recover.
  public Optional<String> remedy() {
    return switch (this) {
      case LOST_LOG -> Optional.of(Remedies.RECOVER_DATABASE);
      case DAMAGED_STORE, ROLLED_BACK_LOG -> Optional.of(Remedies.REPLACE_MEMBER);
      case CHANGED_DIRECTORY -> Optional.of("mount the right volumes and restart the process");
      case DISK_FULL -> Optional.of("free up disk space and restart the member");
      case TOO_MANY_OPEN_FILES -> Optional.of("raise the open file limit and restart the member");
      case STORE_IO_ERROR, IO_ERROR ->
          Optional.of(
              "check the disk and file permissions, then restart the member; if the error"
                  + " persists, "
                  + Remedies.REPLACE_MEMBER);
      case DIVERGED_STORE, REJECTED_DIRECTORY, UPGRADE_REQUIRED, OTHER -> Optional.empty();
    };
  }
}
