package io.kvorum.e2e.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// Finds the process that owns a local TCP socket. `/proc/net/tcp` maps the port pair to an inode,
/// and `/proc/PID/fd` shows which process has that inode open.
final class SocketOwner {
  private static final Path PROC_NET = Path.of("/proc/self/net");
  private static final List<String> TABLES = List.of("tcp", "tcp6");
  private static final int COLUMN_LOCAL = 1;
  private static final int COLUMN_REMOTE = 2;
  private static final int COLUMN_INODE = 9;

  private SocketOwner() {}

  /// Returns which of `pids` owns the socket from `localPort` to `remotePort`, or empty if none
  /// does, for example because it was just closed.
  static OptionalLong find(int localPort, int remotePort, long... pids) throws IOException {
    Optional<String> inode = inode(localPort, remotePort);
    if (inode.isPresent()) {
      Path socket = Path.of("socket:[" + inode.get() + "]");
      for (long pid : pids) {
        if (hasOpen(pid, socket)) {
          return OptionalLong.of(pid);
        }
      }
    }
    return OptionalLong.empty();
  }

  private static Optional<String> inode(int localPort, int remotePort) throws IOException {
    String local = ":%04X".formatted(localPort);
    String remote = ":%04X".formatted(remotePort);
    for (String table : TABLES) {
      Path path = PROC_NET.resolve(table);
      if (Files.exists(path)) {
        for (String line : Files.readAllLines(path)) {
          String[] columns = line.trim().split("\\s+", -1);
          if (columns[COLUMN_LOCAL].endsWith(local) && columns[COLUMN_REMOTE].endsWith(remote)) {
            return Optional.of(columns[COLUMN_INODE]);
          }
        }
      }
    }
    return Optional.empty();
  }

  private static boolean hasOpen(long pid, Path socket) {
    try (Stream<Path> files = Files.list(Path.of("/proc", Long.toString(pid), "fd"))) {
      return files.anyMatch(file -> linksTo(file, socket));
    } catch (IOException | UncheckedIOException _) {
      return false; // The process has exited.
    }
  }

  private static boolean linksTo(Path file, Path socket) {
    try {
      return Files.readSymbolicLink(file).equals(socket);
    } catch (IOException _) {
      return false; // The descriptor was just closed.
    }
  }
}
