package io.kvorum.simulation.machine;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/// Builds the command for a JVM in which nothing that the code can observe differs between runs.
public final class SimulatorJvm {
  private static final List<String> OPTIONS =
      List.of(
          // A member sizes its limits and its pools by these.
          "-Xmx2g",
          "-Xmn500m",
          "-XX:+UseSerialGC",
          "-XX:ActiveProcessorCount=4",
          // With constant identity hashes, the order of a hash table depends only on its history.
          "-XX:+UnlockExperimentalVMOptions",
          "-XX:hashCode=2",
          "-Xshare:off",
          "-XX:CICompilerCount=2",
          "--add-opens=java.base/java.lang=ALL-UNNAMED",
          "--add-opens=java.base/jdk.internal.vm=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "-Djdk.trackAllThreads=false",
          "-Djava.nio.channels.spi.SelectorProvider=" + SimulatedSelector.Provider.class.getName(),
          "-Dio.netty.transport.noNative=true",
          // The buffers of a killed process are never released, so they must be garbage.
          "-Dio.netty.noUnsafe=true",
          "-Dio.netty.allocator.type=unpooled",
          "-Dio.netty.leakDetection.level=disabled",
          "-Dio.grpc.netty.useCustomAllocator=false",
          "-Dslf4j.internal.verbosity=ERROR",
          "-Dslf4j.provider=" + TimelineLogger.Provider.class.getName());

  private SimulatorJvm() {}

  /// Returns the command that runs `main` with this JVM's class path.
  ///
  /// @param directory receives the agent's jar
  public static List<String> command(Class<?> main, Path directory) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(OPTIONS);
    command.add("-Djdk.net.hosts.file=" + Files.writeString(directory.resolve("hosts"), ""));
    command.add("-javaagent:" + writeAgent(directory.resolve("agent.jar")));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    return command;
  }

  private static Path writeAgent(Path jar) throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", Agent.class.getName());
    attributes.putValue("Can-Retransform-Classes", "true");
    attributes.putValue("Boot-Class-Path", jar.getFileName().toString());
    String clocks = Clocks.class.getName().replace('.', '/') + ".class";
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        InputStream in = requireNonNull(Clocks.class.getResourceAsStream("/" + clocks))) {
      out.putNextEntry(new JarEntry(clocks));
      in.transferTo(out);
    }
    return jar;
  }
}
