package io.kvorum.raft.driver;

import io.kvorum.common.InvariantViolationException;
import io.kvorum.raft.LogRolledBackException;
import io.kvorum.raft.RaftRecoveryException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/// Serves requests for the hosted cores. Reads lines from standard input until `quit` or EOF and
/// prints one reply per line.
public final class RaftDriver {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Map<Long, HostedCore> cores = new TreeMap<>();

  public static void main(String[] arguments) throws IOException {
    RaftDriver driver = new RaftDriver();
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      Optional<String> reply = driver.handle(line);
      if (reply.isEmpty()) {
        return;
      }
      out.println(reply.get());
    }
  }

  /// Returns the reply to a request, or empty for `quit`.
  Optional<String> handle(String line) {
    ObjectNode reply = JSON.createObjectNode();
    try {
      JsonNode request = JSON.readTree(line);
      if (request.path("op").asString().equals("quit")) {
        return Optional.empty();
      }
      execute(request, reply);
    } catch (InvariantViolationException | LogRolledBackException | RaftRecoveryException broken) {
      reply.put("fatal", broken.getMessage());
    } catch (JacksonException | IllegalArgumentException unclear) {
      reply.put("error", unclear.getMessage());
    }
    return Optional.of(reply.toString());
  }

  private void execute(JsonNode request, ObjectNode reply) {
    long id = request.path("id").asLong();
    String op = request.path("op").asString();
    if (op.equals("new")) {
      cores.put(id, HostedCore.create(request));
      reply.put("ok", true);
      return;
    }
    HostedCore core = cores.get(id);
    if (core == null) {
      throw new IllegalArgumentException("no core " + id);
    }
    core.execute(op, request, reply);
    if (reply.isEmpty()) {
      reply.put("ok", true);
    }
  }
}
