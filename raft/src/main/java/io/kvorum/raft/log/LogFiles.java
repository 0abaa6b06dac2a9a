package io.kvorum.raft.log;

import java.io.IOException;
import java.util.List;

/// Abstracts the log directory and every file system operation that can fail or be lost in a crash.
///
/// Creating, renaming or deleting a file is durable only after [#forceDirectory], and file contents
/// only after the file itself is synced. [DirectoryFiles] is the production implementation; tests
/// use one that discards unsynced changes.
public interface LogFiles {
  /// Locks the directory for this process until the returned lock is closed (raft-W13).
  ///
  /// @throws UnusableLogException if the directory is already locked
  DirectoryLock lock(String name) throws IOException;

  /// The names of all files, in no particular order.
  List<String> list() throws IOException;

  /// Creates an empty file and opens it for reading and writing. Fails if the file already exists.
  LogFile create(String name) throws IOException;

  /// Opens an existing file for reading and writing.
  LogFile open(String name) throws IOException;

  /// Opens an existing file for reading, independently of any other handle.
  LogFile openForRead(String name) throws IOException;

  /// Renames a file, atomically replacing any existing file with the new name.
  void rename(String from, String to) throws IOException;

  void delete(String name) throws IOException;

  /// Makes all creations, renames and deletions so far durable.
  void forceDirectory() throws IOException;

  /// The number of bytes available to this process on the file system, or [Long#MAX_VALUE] if it is
  /// unknown.
  long usableBytes() throws IOException;

  /// A directory lock, released on close.
  interface DirectoryLock extends AutoCloseable {
    @Override
    void close() throws IOException;
  }
}
