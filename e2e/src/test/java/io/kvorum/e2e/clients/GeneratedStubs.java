package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Generates clients in other languages from `proto/`, as users do, and runs them against servers.
///
/// @param directory the output directory. Its `user` subdirectory holds the certificates for
///   `https://` endpoints
record GeneratedStubs(Path directory) {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();
  private static final Path PROTO = ROOT.resolve("proto/src/main/proto");
  private static final Path TESTS = ROOT.resolve("e2e/src/test");
  private static final List<String> FILES =
      List.of("etcdserverpb/rpc.proto", "mvccpb/kv.proto", "authpb/auth.proto");

  void runPythonClient(String... endpoints) throws IOException, InterruptedException {
    ExternalProgram python = python();
    protoc(python, "--python_out=.", "--grpc_python_out=.");

    for (String endpoint : endpoints) {
      String output =
          python.runChecked(
              TESTS.resolve("python/client.py").toString(),
              directory.toString(),
              endpoint,
              certificates());

      assertThat(output).as(endpoint).endsWith("all checks passed\n");
    }
  }

  private String certificates() {
    return directory.resolve("user").toString();
  }

  void runGoClient(String... endpoints) throws IOException, InterruptedException {
    ExternalProgram go = ExternalProgram.required("go", "install golang", directory);
    ExternalProgram.required(
        "protoc-gen-go", "go install google.golang.org/protobuf/cmd/protoc-gen-go", directory);
    ExternalProgram.required(
        "protoc-gen-go-grpc",
        "go install google.golang.org/grpc/cmd/protoc-gen-go-grpc",
        directory);
    for (String file : List.of("go.mod", "go.sum", "client_test.go")) {
      Files.copy(TESTS.resolve("go").resolve(file), directory.resolve(file));
    }
    protoc(
        python(),
        "--go_out=.",
        "--go_opt=module=io.kvorum",
        "--go-grpc_out=.",
        "--go-grpc_opt=module=io.kvorum");

    for (String endpoint : endpoints) {
      String output =
          go.with("KVORUM_ENDPOINT", endpoint)
              .with("KVORUM_CERTIFICATES", certificates())
              .with("GOFLAGS", "-mod=mod")
              .runChecked("test", "-count=1", "-v", ".");

      assertThat(output)
          .as(endpoint)
          .contains("PASS: TestKeysAndValues", "PASS: TestWatchAndLease");
    }
  }

  private ExternalProgram python() throws IOException, InterruptedException {
    ExternalProgram python = ExternalProgram.required("python3", "install python3", directory);
    boolean tools = python.run("-c", "import grpc_tools, grpc").status() == 0;
    assumeTrue(tools, "needs Python packages: pip install grpcio grpcio-tools");
    return python;
  }

  private void protoc(ExternalProgram python, String... options)
      throws IOException, InterruptedException {
    List<String> arguments =
        new ArrayList<>(List.of("-m", "grpc_tools.protoc", "-I", PROTO.toString()));
    arguments.addAll(List.of(options));
    arguments.addAll(FILES);
    python.runChecked(arguments.toArray(String[]::new));
  }
}
