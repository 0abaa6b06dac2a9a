package io.kvorum.cli.command;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The file descriptors above 2 that this process has inherited, as after `3>log` or `<(command)`.
///
/// Nothing marks them, so they are those that are open before the program has opened any, except
/// for the JVM's own modules and class path. This needs Linux. Elsewhere, there appear to be none.
final class CallerDescriptors {
  private static final String PROPERTY = "kvorum.initial.descriptors";
  private static final String DIRECTORY = "/proc/self/fd";

  private CallerDescriptors() {}

  /// Must be called first in `main`.
  static void record() {
    System.setProperty(PROPERTY, String.join(",", open()));
  }

  static List<Integer> inherited() throws IOException {
    List<String> initial = List.of(System.getProperty(PROPERTY, "").split(",", -1));
    List<Integer> inherited = new ArrayList<>();
    for (String descriptor : open()) {
      if (initial.contains(descriptor) && !belongsToJvm(descriptor)) {
        inherited.add(Integer.parseInt(descriptor));
      }
    }
    return inherited;
  }

  /// Returns the descriptors above 2 that this process has opened itself.
  static List<Integer> others() throws IOException {
    List<Integer> inherited = inherited();
    return open().stream().map(Integer::valueOf).filter(it -> !inherited.contains(it)).toList();
  }

  private static boolean belongsToJvm(String descriptor) throws IOException {
    List<String> files =
        new ArrayList<>(
            List.of(System.getProperty("java.class.path").split(File.pathSeparator, -1)));
    files.add(System.getProperty("java.home") + "/lib/modules");
    for (String file : files) {
      if (new File(file).isFile()
          && Files.isSameFile(Path.of(DIRECTORY, descriptor), Path.of(file))) {
        return true;
      }
    }
    return false;
  }

  /// A listing includes the descriptor that it was read through, which is closed by now.
  private static List<String> open() {
    String[] names = new File(DIRECTORY).list();
    List<String> open = new ArrayList<>();
    for (String name : names == null ? new String[0] : names) {
      if (Integer.parseInt(name) > 2 && new File(DIRECTORY, name).exists()) {
        open.add(name);
      }
    }
    return open;
  }
}
