package io.kvorum.archive;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// A bucket in memory, which accepts any name.
final class MemoryBucket implements ObjectStore {
  final NavigableMap<String, Stored> objects = new TreeMap<>();

  /// @param bytes the size that listings report
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Stored(long bytes, byte[] content) {}

  /// Adds an object that is listed with the size that its name claims, but cannot be opened.
  void plant(String name) {
    long bytes =
        ArchiveObject.parse(name.substring(name.indexOf('/') + 1))
            .map(it -> it.content().bytes())
            .orElse(0L);
    objects.putIfAbsent(name, new Stored(bytes, new byte[0]));
  }

  @Override
  public List<Item> list(String directory, String startAfter, int limit) {
    String from = directory.compareTo(startAfter) > 0 ? directory : startAfter;
    return objects.tailMap(from, false).entrySet().stream()
        .takeWhile(it -> it.getKey().startsWith(directory))
        .limit(limit)
        .map(it -> new Item(it.getKey(), it.getValue().bytes()))
        .toList();
  }

  @Override
  public boolean scanDirectories(Visitor<String> visitor) throws IOException {
    List<String> names =
        objects.keySet().stream()
            .filter(name -> name.contains("/"))
            .map(name -> name.substring(0, name.indexOf('/')))
            .distinct()
            .toList();
    for (String name : names) {
      if (!visitor.visit(name)) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void put(String name, Path file) throws IOException {
    objects.put(name, new Stored(Files.size(file), Files.readAllBytes(file)));
  }

  @Override
  public InputStream open(String name) throws IOException {
    Stored object = objects.get(name);
    if (object == null || object.content().length == 0) {
      throw new NoSuchFileException(name);
    }
    return new ByteArrayInputStream(object.content());
  }

  @Override
  public void delete(String name) {
    objects.remove(name);
  }
}
