package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks that a member with tracing disabled does not load the tracing library (decision 31).
class TracingIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void member_started_loadsTracingLibraryOnlyIfEnabled(boolean tracingEnabled) throws Exception {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    ExternalProgram inspector = ExternalProgram.of(jcmd, directory);

    try (ServerProcess server =
        ServerProcess.kvorum(directory, "--enable-distributed-tracing=" + tracingEnabled)) {
      String classes =
          inspector.run("", List.of(Long.toString(server.pid()), "VM.class_hierarchy")).output();

      assertThat(classes).contains("io.kvorum.server.ClientApi");
      assertThat(classes.contains("io.opentelemetry.")).isEqualTo(tracingEnabled);
    }
  }
}
