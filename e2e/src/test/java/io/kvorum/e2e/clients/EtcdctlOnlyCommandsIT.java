package io.kvorum.e2e.clients;

import io.kvorum.e2e.Polling;
import io.kvorum.embedded.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the etcdctl commands that `kvorum ctl` does not have against a Kvorum server.
@Tag("full")
class EtcdctlOnlyCommandsIT {
  @TempDir Path directory;

  @Test
  void downgrade_validatedEnabledAndCanceled_getsEtcdsResponses() throws Exception {
    try (CliComparison comparison = new CliComparison(CliComparison.Kind.SERVERS, directory)) {
      comparison.compare("downgrade", "validate", "3.6");
      comparison.compare("downgrade", "validate", "3.6", "-w", "json");
      comparison.compare("downgrade", "validate", "3.5");
      comparison.compare("downgrade", "validate", "x");
      comparison.compare("downgrade", "enable", "3.7");
      comparison.compare("downgrade", "cancel");
      comparison.compare("downgrade", "cancel", "-w", "json");

      comparison.assertSame();
    }
  }

  @Test
  void makeMirror_withPrefix_copiesExistingKeysAndUpdates() throws Exception {
    ExternalProgram program = ExternalProgram.etcdctl(directory);
    try (TestCluster kvorum = TestCluster.start()) {
      String endpoint = kvorum.endpoints().getFirst().getAuthority();
      ExternalProgram etcdctl = program.with("ETCDCTL_ENDPOINTS", endpoint);
      etcdctl.runChecked("put", "original/a", "1");
      Process mirror =
          etcdctl.startReadable(
              List.of("make-mirror", "--prefix=original/", "--dest-prefix=copy/", endpoint));
      try {
        awaitMirrored(etcdctl, "copy/a\n1\n");
        etcdctl.runChecked("put", "original/b", "2");
        etcdctl.runChecked("del", "original/a");

        awaitMirrored(etcdctl, "copy/b\n2\n");
      } finally {
        mirror.destroyForcibly();
      }
    }
  }

  private static void awaitMirrored(ExternalProgram etcdctl, String expected) {
    Polling.await("the mirrored keys")
        .until(() -> etcdctl.runChecked("get", "--prefix", "copy/"), expected::equals);
  }
}
