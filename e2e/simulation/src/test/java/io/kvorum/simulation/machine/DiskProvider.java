package io.kvorum.simulation.machine;

import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NotDirectoryException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The operations of [java.nio.file.Files] on a [SimulatedDisk].
final class DiskProvider extends FileSystemProvider {
  private final SimulatedDisk disk;

  DiskProvider(SimulatedDisk disk) {
    this.disk = disk;
  }

  @Override
  public FileChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    disk.enterKernel();
    if (options.contains(StandardOpenOption.CREATE_NEW)
        || (options.contains(StandardOpenOption.CREATE) && disk.find(path) == null)) {
      create(path, /* isDirectory= */ false);
    }
    DiskChannel channel = new DiskChannel(disk, disk.get(path));
    if (options.contains(StandardOpenOption.TRUNCATE_EXISTING)) {
      channel.truncate(0);
    }
    return options.contains(StandardOpenOption.APPEND) ? channel.position(channel.size()) : channel;
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return newFileChannel(path, options, attributes);
  }

  private Inode create(Path path, boolean isDirectory) throws IOException {
    if (disk.find(path) != null) {
      throw new FileAlreadyExistsException(path.toString());
    }
    Inode inode = new Inode(isDirectory, Clocks.currentTimeMillis());
    disk.link(List.of(path), inode);
    return inode;
  }

  @Override
  public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
    disk.enterKernel();
    var _ = create(path, /* isDirectory= */ true);
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path path, DirectoryStream.Filter<? super Path> filter) throws IOException {
    disk.enterKernel();
    Inode directory = disk.get(path);
    if (!directory.isDirectory) {
      throw new NotDirectoryException(path.toString());
    }
    List<Path> entries = new ArrayList<>();
    for (String name : List.copyOf(directory.entries.descendingKeySet())) { // no order is promised
      if (filter.accept(path.resolve(name))) {
        entries.add(path.resolve(name));
      }
    }
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return entries.iterator();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void delete(Path path) throws IOException {
    disk.enterKernel();
    Inode inode = disk.get(path);
    if (!inode.entries.isEmpty()) {
      throw new DirectoryNotEmptyException(path.toString());
    }
    disk.link(List.of(path), new Inode[1]);
    disk.allocate(-inode.size());
  }

  @Override
  public void move(Path source, Path target, CopyOption... options) throws IOException {
    disk.enterKernel();
    Inode inode = disk.get(source);
    Inode replaced = disk.find(target);
    if (replaced != null) {
      if (options.length == 0) {
        throw new FileAlreadyExistsException(target.toString());
      }
      if (!replaced.entries.isEmpty()) {
        throw new DirectoryNotEmptyException(target.toString());
      }
    }
    disk.link(List.of(source, target), null, inode);
  }

  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    var _ = disk.get(path);
  }

  @Override
  public boolean isSameFile(Path path, Path other) throws IOException {
    return path.equals(other) || disk.get(path).equals(disk.get(other));
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    Inode inode = disk.get(path);
    return type.cast(
        new Attributes(
            inode, inode.isDirectory, inode.size(), FileTime.fromMillis(inode.modifiedMillis)));
  }

  @Override
  public <V extends FileAttributeView> @Nullable V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    BasicFileAttributeView view =
        new BasicFileAttributeView() {
          @Override
          public String name() {
            return "basic";
          }

          @Override
          public BasicFileAttributes readAttributes() throws IOException {
            return DiskProvider.this.readAttributes(path, BasicFileAttributes.class);
          }

          @Override
          public void setTimes(FileTime modified, FileTime accessed, FileTime created)
              throws IOException {
            disk.get(path).modifiedMillis = modified.toMillis();
          }
        };
    return type.isInstance(view) ? type.cast(view) : null;
  }

  @Override
  public boolean isHidden(Path path) {
    return false;
  }

  @Override
  public String getScheme() {
    return "simulated";
  }

  @Override
  public void copy(Path source, Path target, CopyOption... options) throws IOException {
    if (disk.get(source).isDirectory) {
      createDirectory(target);
    } else {
      Files.write(target, Files.readAllBytes(source), StandardOpenOption.CREATE_NEW);
    }
  }

  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public Path getPath(URI uri) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public FileStore getFileStore(Path path) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public void setAttribute(Path path, String name, Object value, LinkOption... options) {
    throw SimulatedDisk.notSimulated();
  }

  private record Attributes(
      Object fileKey, boolean isDirectory, long size, FileTime lastModifiedTime)
      implements BasicFileAttributes {
    @Override
    public FileTime lastAccessTime() {
      return lastModifiedTime;
    }

    @Override
    public FileTime creationTime() {
      return lastModifiedTime;
    }

    @Override
    public boolean isRegularFile() {
      return !isDirectory;
    }

    @Override
    public boolean isSymbolicLink() {
      return false;
    }

    @Override
    public boolean isOther() {
      return false;
    }
  }
}
