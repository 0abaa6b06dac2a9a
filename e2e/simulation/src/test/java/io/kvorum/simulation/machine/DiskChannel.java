package io.kvorum.simulation.machine;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/// An open file or directory of a [SimulatedDisk]. Unlike a real channel, it ignores interrupts.
final class DiskChannel extends FileChannel {
  private final SimulatedProcess process = SimulatedProcess.current();
  private final SimulatedDisk disk;
  private final Inode inode;
  private long position;

  DiskChannel(SimulatedDisk disk, Inode inode) {
    this.disk = disk;
    this.inode = inode;
  }

  private void enterKernel() throws ClosedChannelException {
    disk.enterKernel();
    if (!isOpen()) {
      throw new ClosedChannelException();
    }
  }

  @Override
  public int read(ByteBuffer target, long offset) throws IOException {
    enterKernel();
    return inode.read(target, Math.toIntExact(offset));
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    int length = read(target, position);
    position += Math.max(0, length);
    return length;
  }

  @Override
  public int write(ByteBuffer source, long offset) throws IOException {
    enterKernel();
    int length = source.remaining();
    disk.allocate(Math.max(0, offset + length - inode.size()));
    inode.write(source, Math.toIntExact(offset));
    return length;
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    int length = write(source, position);
    position += length;
    return length;
  }

  @Override
  public void force(boolean includeMetadata) throws IOException {
    enterKernel();
    disk.sync(inode);
  }

  @Override
  @CanIgnoreReturnValue
  public FileChannel truncate(long size) throws IOException {
    enterKernel();
    disk.allocate(Math.min(0, size - inode.size()));
    inode.truncate(Math.toIntExact(size));
    position = Math.min(position, size);
    return this;
  }

  @Override
  public long size() {
    return inode.size();
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public FileChannel position(long newPosition) {
    position = newPosition;
    return this;
  }

  @Override
  public @Nullable FileLock tryLock(long from, long size, boolean isShared) {
    DiskChannel holder = inode.lockHolder;
    if (holder != null && holder.isOpen() && holder.process.isAlive()) {
      return null;
    }
    inode.lockHolder = this;
    return new FileLock(this, from, size, isShared) {
      @Override
      public boolean isValid() {
        return isOpen();
      }

      @Override
      public void release() {
        inode.lockHolder = null;
      }
    };
  }

  @Override
  protected void implCloseChannel() {}

  @Override
  public long read(ByteBuffer[] targets, int offset, int count) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int count) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    ByteBuffer bytes =
        ByteBuffer.allocate(Math.clamp(Math.min(count, size() - position), 0, 1 << 20));
    return read(bytes, position) <= 0 ? 0 : target.write(bytes.flip());
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long from, long count) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long from, long size) {
    throw SimulatedDisk.notSimulated();
  }

  @Override
  public FileLock lock(long from, long size, boolean isShared) {
    throw SimulatedDisk.notSimulated();
  }
}
