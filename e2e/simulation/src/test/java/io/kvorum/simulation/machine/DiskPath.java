package io.kvorum.simulation.machine;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A path on a [SimulatedDisk].
///
/// @param syntax a path of the default file system, which is never used for I/O
record DiskPath(SimulatedDisk disk, Path syntax) implements Path {
  private static final Path ROOT = Path.of("/");

  /// Returns the names from the root.
  List<String> names() {
    String path = ROOT.resolve(syntax).normalize().toString();
    return path.length() == 1 ? List.of() : Arrays.asList(path.substring(1).split("/", -1));
  }

  private DiskPath wrap(Path path) {
    return new DiskPath(disk, path);
  }

  private static Path unwrap(Path path) {
    return ((DiskPath) path).syntax;
  }

  @Override
  public FileSystem getFileSystem() {
    return disk;
  }

  @Override
  public boolean isAbsolute() {
    return syntax.isAbsolute();
  }

  @Override
  public @Nullable Path getRoot() {
    return isAbsolute() ? wrap(ROOT) : null;
  }

  @Override
  public @Nullable Path getFileName() {
    Path name = syntax.getFileName();
    return name == null ? null : wrap(name);
  }

  @Override
  public @Nullable Path getParent() {
    Path parent = syntax.getParent();
    return parent == null ? null : wrap(parent);
  }

  @Override
  public int getNameCount() {
    return syntax.getNameCount();
  }

  @Override
  public Path getName(int index) {
    return wrap(syntax.getName(index));
  }

  @Override
  public Path subpath(int from, int end) {
    return wrap(syntax.subpath(from, end));
  }

  @Override
  public boolean startsWith(Path other) {
    return syntax.startsWith(unwrap(other));
  }

  @Override
  public boolean endsWith(Path other) {
    return syntax.endsWith(unwrap(other));
  }

  @Override
  public Path normalize() {
    return wrap(syntax.normalize());
  }

  @Override
  public Path resolve(Path other) {
    return wrap(syntax.resolve(unwrap(other)));
  }

  @Override
  public Path relativize(Path other) {
    return wrap(syntax.relativize(unwrap(other)));
  }

  @Override
  public Path toAbsolutePath() {
    return wrap(ROOT.resolve(syntax));
  }

  @Override
  public Path toRealPath(LinkOption... options) throws IOException {
    var _ = disk.get(this);
    return toAbsolutePath().normalize();
  }

  @Override
  public int compareTo(Path other) {
    return syntax.compareTo(unwrap(other));
  }

  /// Supports only the queries for which a member needs a [File]. Its path does not exist.
  @Override
  @SuppressWarnings("serial")
  public File toFile() {
    return new File("/dev/null/simulated") {
      @Override
      public long getUsableSpace() {
        return disk.freeBytes();
      }

      @Override
      public long getTotalSpace() {
        return disk.capacityBytes();
      }

      @Override
      public long lastModified() {
        Inode inode = disk.find(DiskPath.this);
        return inode == null ? 0 : inode.modifiedMillis;
      }
    };
  }

  @Override
  public URI toUri() {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public WatchKey register(
      WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public String toString() {
    return syntax.toString();
  }
}
