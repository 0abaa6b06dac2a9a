package io.kvorum.embedded.runtime;

import com.google.protobuf.ByteString;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.PortReservations;
import io.kvorum.common.Threads;
import io.kvorum.embedded.EmbeddedException;
import io.kvorum.embedded.runtime.MemberSpec.Listener;
import io.kvorum.embedded.runtime.fault.MemberFaults;
import io.kvorum.replica.auth.PasswordHasher;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// The steps from which a builder assembles its members. What it starts keeps no reference to the
/// settings, which the application can go on to change.
final class ClusterLauncher {
  private final MemberSettings settings;
  private final ClusterResources resources = new ClusterResources();
  private final PortReservations ports = resources.add(new PortReservations());

  interface Assembly<T> {
    T assemble(ClusterLauncher launcher) throws IOException;
  }

  private ClusterLauncher(MemberSettings settings) {
    this.settings = settings;
  }

  /// Runs `assembly`, and releases whatever it has acquired if it fails.
  static <T> T launch(MemberSettings settings, Assembly<T> assembly) {
    ClusterLauncher launcher = new ClusterLauncher(settings);
    try {
      return assembly.assemble(launcher);
    } catch (IOException e) {
      launcher.resources.close();
      throw new EmbeddedException("cannot start " + settings.name + ": " + ErrorMessages.of(e), e);
    } catch (RuntimeException | Error e) {
      launcher.resources.close();
      throw e;
    }
  }

  ClusterResources resources() {
    return resources;
  }

  Optional<ByteString> hashRootPassword(int bcryptCost) {
    return settings.rootPassword.map(password ->
        new PasswordHasher(Runnable::run, bcryptCost).hash(password, () -> false).join());
  }

  /// Keeps a port while the member is stopped, and replaces port 0 in `url`.
  ///
  /// @param address where to listen, if not on the host and port of `url`
  Listener reserve(URI url, Optional<InetSocketAddress> address) throws IOException {
    String host = address.map(InetSocketAddress::getHostString).orElse(url.getHost());
    int port = address.map(InetSocketAddress::getPort).orElse(url.getPort());
    try {
      port = ports.reserve(host, port);
    } catch (IOException e) {
      throw new IOException("cannot listen on " + (address.isEmpty() ? url : host + ":" + port), e);
    }
    URI advertised =
        address.isEmpty() ? URI.create(url.getScheme() + "://" + host + ":" + port) : url;
    return new Listener(advertised, host, port);
  }

  /// @param impliedFlags overridden by those that the application has set
  MemberSupervisor newMember(
      MemberSpec spec, Map<String, String> impliedFlags, Optional<MemberFaults> faults) {
    Map<String, String> flags = new TreeMap<>(impliedFlags);
    flags.putAll(settings.flags);
    Consumer<Throwable> listener = settings.failureListener;
    // Created on the application's thread, so the listener gets the application's class loader.
    Executor listenerThread = Threads.threadPerTask(spec.name() + "-failure-listener");
    return resources.add(
        new MemberSupervisor(
            spec,
            server -> server.setAll(flags),
            faults,
            cause -> listenerThread.execute(() -> listener.accept(cause))));
  }

  ClusterAdmin start(List<MemberSupervisor> members) {
    ClusterAdmin admin = new ClusterAdmin(members);

    members.forEach(MemberSupervisor::start);
    admin.awaitServing(members, WaitDeadline.never("the members to start"));
    return admin;
  }
}
