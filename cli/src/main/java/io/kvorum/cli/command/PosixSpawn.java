package io.kvorum.cli.command;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Starts a [ChildProcess] through the C library, because `ProcessBuilder` closes every descriptor
/// above 2, and has no way to pass one on. Linux only.
///
/// Arguments and variables are bytes, which the strings in this class hold as ISO 8859-1.
final class PosixSpawn {
  /// More than any of the C library's opaque structures takes.
  private static final int STRUCT_BYTES = 1024;

  private static final short POSIX_SPAWN_SETSIGMASK = 0x08;
  private static final int O_RDONLY = 0;
  private static final int ENOENT = 2;
  private static final int ENOEXEC = 8;
  private static final int EACCES = 13;

  private PosixSpawn() {}

  static ChildProcess start(List<String> command, Map<String, String> variables)
      throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment arguments = toArray(command.stream().map(PosixSpawn::toBytes).toList(), arena);
      MemorySegment environment = toArray(environment(variables), arena);

      // The JVM's threads block SIGQUIT, and a process would inherit that. Zeros are an empty set.
      MemorySegment attributes = arena.allocate(STRUCT_BYTES, Long.BYTES);
      check("posix_spawnattr_init", attributes);
      check("posix_spawnattr_setsigmask", attributes, arena.allocate(STRUCT_BYTES, Long.BYTES));
      check("posix_spawnattr_setflags", attributes, POSIX_SPAWN_SETSIGMASK);

      MemorySegment actions = arena.allocate(STRUCT_BYTES, Long.BYTES);
      check("posix_spawn_file_actions_init", actions);
      check(
          "posix_spawn_file_actions_addopen",
          actions,
          0,
          arena.allocateFrom("/dev/null"),
          O_RDONLY,
          0);
      for (int descriptor : CallerDescriptors.others()) {
        check("posix_spawn_file_actions_addclose", actions, descriptor);
      }

      MemorySegment pid = arena.allocate(JAVA_INT);
      int error =
          call(
              "posix_spawnp",
              pid,
              arguments.get(ADDRESS, 0),
              actions,
              attributes,
              arguments,
              environment);
      check("posix_spawn_file_actions_destroy", actions);
      check("posix_spawnattr_destroy", attributes);
      if (error == ENOEXEC) { // a script without `#!`, which ProcessBuilder also gives to the shell
        Stream<String> shell = Stream.of("/bin/sh", "-c", "exec \"$0\" \"$@\"");
        return start(Stream.concat(shell, command.stream()).toList(), variables);
      }
      if (error != 0) {
        throw new IOException(
            "Cannot run program \"%s\": %s".formatted(command.getFirst(), describe(error)));
      }
      int id = pid.get(JAVA_INT, 0);
      ProcessHandle handle = ProcessHandle.of(id).orElseThrow(); // it exists until it is reaped
      return new ChildProcess(
          handle,
          CompletableFuture.supplyAsync(
              () -> reap(id), Thread.ofPlatform().name("reaper").daemon()::start));
    }
  }

  private static String describe(int error) {
    return switch (error) {
      case ENOENT -> "No such file or directory";
      case EACCES -> "Permission denied";
      default -> "error " + error;
    };
  }

  private static List<String> environment(Map<String, String> added) throws IOException {
    Map<String, String> environment = new LinkedHashMap<>();
    for (String entry :
        Files.readString(Path.of("/proc/self/environ"), ISO_8859_1).split("\0", -1)) {
      int separator = entry.indexOf('=');
      if (separator > 0) {
        environment.put(entry.substring(0, separator), entry.substring(separator + 1));
      }
    }
    ChildProcess.restoreCallerVariables(environment);
    added.forEach((name, value) -> environment.put(name, toBytes(value)));
    return environment.entrySet().stream().map(it -> it.getKey() + "=" + it.getValue()).toList();
  }

  private static String toBytes(String text) {
    return SurrogateEscape.encode(text).toString(ISO_8859_1);
  }

  /// Returns an array of C strings that ends with a null pointer.
  private static MemorySegment toArray(List<String> strings, Arena arena) throws IOException {
    MemorySegment array = arena.allocate(ADDRESS, strings.size() + 1L);
    for (int i = 0; i < strings.size(); i++) {
      if (strings.get(i).indexOf(0) >= 0) {
        throw new IOException("an argument or a variable of the command contains a null character");
      }
      array.setAtIndex(ADDRESS, i, arena.allocateFrom(strings.get(i), ISO_8859_1));
    }
    return array;
  }

  /// Waits for a child to exit, and returns its exit code.
  private static int reap(int pid) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment result = arena.allocate(JAVA_INT);
      while (call("waitpid", pid, result, 0) != pid) {
        if (ProcessHandle.of(pid).isEmpty()) { // otherwise, a signal has interrupted the call
          throw new CommandException("cannot get the exit code of process " + pid);
        }
      }
      int status = result.get(JAVA_INT, 0);
      int signal = status & 0x7f;
      return signal == 0 ? (status >> 8) & 0xff : 128 + signal;
    }
  }

  private static void check(String function, Object... arguments) throws IOException {
    int error = call(function, arguments);
    if (error != 0) {
      throw new IOException(function + " has failed with error " + error);
    }
  }

  /// Calls a function that returns an `int`. Each argument is a pointer, a `short`, or an `int`.
  @SuppressWarnings("restricted") // the launcher enables native access
  private static int call(String function, Object... arguments) {
    MemoryLayout[] types =
        Stream.of(arguments)
            .<MemoryLayout>map(argument ->
                switch (argument) {
                  case MemorySegment _ -> ADDRESS;
                  case Short _ -> JAVA_SHORT;
                  default -> JAVA_INT;
                })
            .toArray(MemoryLayout[]::new);
    Linker linker = Linker.nativeLinker();
    try {
      return (int)
          linker
              .downcallHandle(
                  linker.defaultLookup().findOrThrow(function),
                  FunctionDescriptor.of(JAVA_INT, types))
              .invokeWithArguments(arguments);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call " + function, e);
    }
  }
}
