package io.kvorum.e2e.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.StalledHandshakes;
import io.kvorum.e2e.hostile.Testbed.Member;
import io.kvorum.e2e.hostile.Testbed.Options;
import io.kvorum.e2e.hostile.Testbed.User;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.proto.etcd.SnapshotRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// CPU-intensive work must run at normal priority. A lower-priority thread starves on a busy host
/// and then stalls the whole JVM at the next safepoint.
@Tag("full")
class SchedulingIT {
  @TempDir private Path directory;

  @Test
  void threeHundredConcurrentAuthenticateCalls_allSucceed() throws Exception {
    List<Session> sessions = new ArrayList<>();
    try (Testbed testbed = Testbed.start(directory, new Options(1, 512, Options.WITHOUT_C2, 8))) {
      Member member = testbed.leader();
      for (int i = 0; i < 10; i++) {
        sessions.add(testbed.connect(member, User.ANONYMOUS));
        sessions.getLast().auth().authenticate(User.WELL_BEHAVED.authenticateRequest()); // connects
      }

      List<Future<AuthenticateResponse>> authentications = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        Session session = sessions.get(i % sessions.size());
        authentications.add(
            CompletableFuture.supplyAsync(
                () -> session.auth().authenticate(User.WELL_BEHAVED.authenticateRequest()),
                Thread::startVirtualThread));
      }

      for (Future<AuthenticateResponse> login : authentications) {
        assertThat(login.get().getToken()).isNotEmpty();
      }
    } finally {
      sessions.forEach(Session::close);
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void launchedMember_afterAuthHandshakeAndBackup_hasNoLowPriorityThread() throws Exception {
    try (Testbed testbed = Testbed.start(directory, new Options(1, 512, "", 4));
        Session root = testbed.connect(testbed.leader(), User.ROOT)) {
      Member member = testbed.leader();

      StalledHandshakes.open(member.tlsPort(), 1).close();
      root.maintenance().snapshot(SnapshotRequest.getDefaultInstance()).forEachRemaining(_ -> {});

      String inherited = priority(Files.readString(Path.of("/proc/thread-self/stat")));
      Map<String, String> priorities = threadPriorities(member.process().pid());
      assertThat(priorities).isNotEmpty();
      priorities.values().removeIf(inherited::equals);
      assertThat(priorities).as("threads with a priority other than %s", inherited).isEmpty();
    }
  }

  private static Map<String, String> threadPriorities(long pid) throws IOException {
    Map<String, String> priorities = new TreeMap<>();
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      for (Path thread : threads.toList()) {
        try {
          String stat = Files.readString(thread.resolve("stat"));
          priorities.put(stat.substring(0, stat.lastIndexOf(')') + 1), priority(stat));
        } catch (IOException _) {
          // The thread has exited.
        }
      }
    }
    return priorities;
  }

  /// Fields 19 and 41 of `proc_pid_stat(5)`. Field 3 is the first after the thread's name.
  private static String priority(String stat) {
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return "nice " + fields[19 - 3] + ", policy " + fields[41 - 3];
  }
}
