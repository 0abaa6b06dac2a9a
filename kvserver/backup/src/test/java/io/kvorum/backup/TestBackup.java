package io.kvorum.backup;

import com.google.protobuf.ByteString;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Builds test backups in memory according to spec/snapshot-file.md. Shares no code with the
/// production reader or writer.
@SuppressWarnings({"NullAway", "ByteBufferBackingArray"}) // every key looked up is present
public final class TestBackup {
  private static final List<String> BUCKETS =
      List.of(
          "alarm",
          "auth",
          "authRoles",
          "authUsers",
          "cluster",
          "key",
          "lease",
          "members",
          "members_removed",
          "meta");
  private static final int HEADER_BYTES = 16;

  private final int pageBytes;
  private final NavigableMap<String, NavigableMap<byte[], byte[]>> buckets = new TreeMap<>();
  private final List<byte[]> pages = new ArrayList<>(); // including their overflow pages
  private long pageCount;
  private long zeroSubRevisionsBelow;

  /// @param pageBytes the page size, a power of two
  public TestBackup(int pageBytes) {
    this.pageBytes = pageBytes;
    BUCKETS.forEach(name -> buckets.put(name, new TreeMap<>(Arrays::compareUnsigned)));
  }

  public TestBackup put(String bucket, byte[] key, byte[] value) {
    buckets.get(bucket).put(key, value);
    return this;
  }

  public TestBackup put(String bucket, String key, byte[] value) {
    return put(bucket, key.getBytes(StandardCharsets.UTF_8), value);
  }

  /// Adds a put or a delete to the history.
  public TestBackup change(long main, long sub, boolean isDelete, KeyValue kv) {
    return put("key", revision(main, sub, isDelete), kv.toByteArray());
  }

  /// Adds a put of a new key.
  public TestBackup putNewKey(long main, String key, String value) {
    return change(
        main,
        0,
        false,
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .setCreateRevision(main)
            .setModRevision(main)
            .setVersion(1)
            .build());
  }

  public TestBackup compacted(long revision) {
    return put("meta", "finishedCompactRev", revision(revision, 0, false));
  }

  /// Writes every row before `main` with sub-revision 0, so that the changes of one revision share
  /// a key (spec/snapshot-file.md §4).
  public TestBackup withoutSubRevisionsBelow(long main) {
    zeroSubRevisionsBelow = main;
    return this;
  }

  private byte[] storedKey(byte[] key) {
    long main = key.length == 17 && key[8] == '_' ? ByteBuffer.wrap(key).getLong() : Long.MAX_VALUE;
    return main < zeroSubRevisionsBelow ? revision(main, 0, false) : key;
  }

  static byte[] revision(long main, long sub, boolean isDelete) {
    ByteBuffer bytes = ByteBuffer.allocate(isDelete ? 18 : 17);
    bytes.putLong(main).put((byte) '_').putLong(sub);
    if (isDelete) {
      bytes.put((byte) 't');
    }
    return bytes.array();
  }

  /// Writes the file with its digest.
  public Path writeTo(Path file) throws IOException {
    return Files.write(file, bytes());
  }

  /// Returns the file contents with the digest.
  public byte[] bytes() {
    byte[] database = database();
    byte[] all = Arrays.copyOf(database, database.length + 32);
    try {
      System.arraycopy(
          MessageDigest.getInstance("SHA-256").digest(database), 0, all, database.length, 32);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
    return all;
  }

  /// Returns the file contents without the digest.
  public byte[] database() {
    pages.clear();
    pageCount = 2; // the meta pages
    NavigableMap<byte[], byte[]> roots = new TreeMap<>(Arrays::compareUnsigned);
    buckets.forEach((name, rows) ->
        roots.put(
            name.getBytes(StandardCharsets.US_ASCII),
            littleEndian(16).putLong(tree(rows)).array()));
    long root = leaves(roots, 1).getFirst().page();
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try {
      file.write(meta(0, root));
      file.write(meta(1, root));
      for (byte[] page : pages) {
        file.write(page);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return file.toByteArray();
  }

  private static ByteBuffer littleEndian(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private byte[] meta(int transaction, long root) {
    ByteBuffer page = littleEndian(pageBytes);
    page.putLong(transaction).putShort((short) 4).putShort((short) 0).putInt(0);
    page.putInt(0xED0CDAED).putInt(2).putInt(pageBytes).putInt(0);
    page.putLong(root).putLong(0).putLong(-1).putLong(pageCount).putLong(transaction);
    long hash = 0xcbf29ce484222325L;
    for (int i = HEADER_BYTES; i < HEADER_BYTES + 56; i++) {
      hash = (hash ^ (page.get(i) & 0xff)) * 0x100000001b3L;
    }
    return page.putLong(hash).array();
  }

  /// A page and its first key.
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Child(byte[] first, long page) {}

  /// Writes a tree and returns its root page ID.
  private long tree(NavigableMap<byte[], byte[]> rows) {
    List<Child> level = leaves(rows, 0);
    while (level.size() > 1) {
      List<Child> parents = new ArrayList<>();
      for (int from = 0; from < level.size(); from += 5) {
        List<Child> children = level.subList(from, Math.min(from + 5, level.size()));
        parents.add(new Child(children.getFirst().first(), branch(children)));
      }
      level = parents;
    }
    return level.getFirst().page();
  }

  private List<Child> leaves(NavigableMap<byte[], byte[]> rows, int flags) {
    List<Child> leaves = new ArrayList<>();
    List<byte[]> keys = new ArrayList<>(rows.keySet());
    int maxKeysPerPage = flags == 1 ? keys.size() : 7;
    for (int from = 0; from == 0 || from < keys.size(); from += maxKeysPerPage) {
      List<byte[]> pageKeys = keys.subList(from, Math.min(from + maxKeysPerPage, keys.size()));
      int size = pageKeys.stream().mapToInt(key -> 16 + key.length + rows.get(key).length).sum();
      ByteBuffer page = page(2, pageKeys.size(), size);
      int at = HEADER_BYTES + 16 * pageKeys.size();
      for (int i = 0; i < pageKeys.size(); i++) {
        byte[] key = pageKeys.get(i);
        byte[] value = rows.get(key);
        int element = HEADER_BYTES + 16 * i;
        page.putInt(element, flags).putInt(element + 4, at - element);
        page.putInt(element + 8, key.length).putInt(element + 12, value.length);
        page.put(at, storedKey(key)).put(at + key.length, value);
        at += key.length + value.length;
      }
      leaves.add(
          new Child(pageKeys.isEmpty() ? new byte[0] : pageKeys.getFirst(), page.getLong(0)));
    }
    return leaves;
  }

  private long branch(List<Child> children) {
    int size = children.stream().mapToInt(child -> 16 + child.first().length).sum();
    ByteBuffer page = page(1, children.size(), size);
    int at = HEADER_BYTES + 16 * children.size();
    for (int i = 0; i < children.size(); i++) {
      Child child = children.get(i);
      int element = HEADER_BYTES + 16 * i;
      page.putInt(element, at - element).putInt(element + 4, child.first().length);
      page.putLong(element + 8, child.page()).put(at, child.first());
      at += child.first().length;
    }
    return page.getLong(0);
  }

  /// Adds a page with its header and as many overflow pages as its content needs.
  private ByteBuffer page(int flags, int count, int contentBytes) {
    int overflowPages = (HEADER_BYTES + contentBytes - 1) / pageBytes;
    ByteBuffer page = littleEndian((1 + overflowPages) * pageBytes);
    page.putLong(0, pageCount).putShort(8, (short) flags).putShort(10, (short) count);
    page.putInt(12, overflowPages);
    pages.add(page.array());
    pageCount += 1 + overflowPages;
    return page;
  }
}
