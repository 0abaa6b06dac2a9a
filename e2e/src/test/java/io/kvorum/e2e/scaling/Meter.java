package io.kvorum.e2e.scaling;

import static java.util.Objects.requireNonNull;

import io.kvorum.e2e.ServerKind;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/// Measures the work that members do on their client event loop, on `peer`, and on `apply`, and for
/// comparison on their read pools, which charge it to the client.
final class Meter implements AutoCloseable {
  private final Unit unit;
  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final List<Agent> agents = new ArrayList<>();

  /// What is measured, and for which places.
  enum Unit {
    /// Loop iterations, for each method on each thread.
    ITERATIONS,
    /// The same without Netty and gRPC, whose work depends on how the kernel divides the bytes.
    OWN_ITERATIONS
  }

  private record Agent(Socket socket, DataInputStream in) {}

  Meter(Unit unit) throws IOException {
    this.unit = unit;
  }

  /// Returns the command that starts a member with a [MeterAgent].
  ///
  /// @param directory receives the agent's jar
  List<String> command(Path directory) throws IOException {
    Path jar = writeAgent(directory.resolve("meter.jar"));
    // The class archive of the ordinary command does not work together with an agent.
    List<String> command = new ArrayList<>(ServerKind.patchedKvorum(jar));
    command.add(1, "-javaagent:%s=%s,%d".formatted(jar, unit, listener.getLocalPort()));
    command.add(1, "-XX:ActiveProcessorCount=2"); // for a single client event loop
    return command;
  }

  private static Path writeAgent(Path jar) throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", MeterAgent.class.getName());
    attributes.putValue("Can-Retransform-Classes", "true");
    attributes.putValue("Boot-Class-Path", "counter.jar");
    writeJar(jar.resolveSibling("counter.jar"), new Manifest(), LoopCounter.class);
    writeJar(jar, manifest, MeterAgent.class);
    return jar;
  }

  private static void writeJar(Path jar, Manifest manifest, Class<?> type) throws IOException {
    String name = type.getName().replace('.', '/') + ".class";
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        InputStream in = requireNonNull(type.getResourceAsStream("/" + name))) {
      out.putNextEntry(new JarEntry(name));
      in.transferTo(out);
    }
  }

  /// Accepts the connections of members that have started.
  void attach(int memberCount) throws IOException {
    while (agents.size() < memberCount) {
      Socket socket = listener.accept();
      socket.setTcpNoDelay(true);
      agents.add(
          new Agent(socket, new DataInputStream(new BufferedInputStream(socket.getInputStream()))));
    }
  }

  /// Returns the work of all members since the last call, by the place where it was done.
  Map<String, Long> read() throws IOException {
    Map<String, Long> work = new HashMap<>();
    for (Agent agent : agents) {
      agent.socket().getOutputStream().write(0);
      for (int remaining = agent.in().readInt(); remaining > 0; remaining--) {
        work.merge(agent.in().readUTF(), agent.in().readLong(), Long::sum);
      }
    }
    return work;
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Agent agent : agents) {
      agent.socket().close();
    }
  }
}
