package io.kvorum.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/// Runs scenarios over JSON lines, as an external test suite does.
class RaftDriverIT {
  private static final ObjectMapper JSON = new ObjectMapper();
  private final RaftDriver driver = new RaftDriver();

  private JsonNode send(String request) {
    return JSON.readTree(driver.handle(request.replace('\'', '"')).orElseThrow());
  }

  private void bootstrap(String opts) {
    for (int id = 1; id <= 3; id++) {
      send(
          "{'op':'new','id':%d,'voters':[1,2,3],'snapIndex':5,'snapTerm':1,'hsTerm':0,'opts':{%s}}"
              .formatted(id, opts));
    }
  }

  /// Drains every core and delivers its messages, until there are none.
  private void settle() {
    Deque<JsonNode> messages = new ArrayDeque<>();
    do {
      for (int id = 1; id <= 3; id++) {
        JsonNode ready = send("{'op':'ready','id':%d}".formatted(id));
        ready.path("messages").forEach(messages::addLast);
        JsonNode committed = ready.path("committed");
        if (!committed.isEmpty()) {
          send(
              "{'op':'applied','id':%d,'index':%d}"
                  .formatted(id, committed.get(committed.size() - 1).path("index").asLong()));
          messages.addLast(JSON.createObjectNode());
        }
      }
      for (int i = messages.size(); i > 0; i--) {
        JsonNode message = messages.removeFirst();
        if (message.has("to")) {
          send("{'op':'step','id':%s,'msg':%s}".formatted(message.path("to"), message));
          messages.addLast(JSON.createObjectNode());
        }
      }
    } while (!messages.isEmpty());
  }

  @Test
  void threeCores_oneCampaigns_leadsAndCommits() {
    bootstrap("'preVote':true,'checkQuorum':true");

    send("{'op':'campaign','id':1}");
    settle();
    send("{'op':'propose','id':1,'token':7,'data':'hello'}");
    settle();

    JsonNode status = send("{'op':'status','id':1}");
    assertThat(status.path("role").asString()).isEqualTo("leader");
    assertThat(status.path("term").asLong()).isEqualTo(1);
    assertThat(status.path("commit").asLong()).isEqualTo(7);
    assertThat(status.path("progress").path("2").path("match").asLong()).isEqualTo(7);
    JsonNode entries = send("{'op':'log','id':3}").path("entries");
    assertThat(entries.get(1).path("data").asString()).isEqualTo("hello");
  }

  @Test
  void asyncStorage_writePending_messagesWaitForItsSequence() {
    bootstrap("'preVote':false,'async':true");

    send("{'op':'campaign','id':2}");
    JsonNode ready = send("{'op':'ready','id':2}");
    JsonNode nothing = send("{'op':'ready','id':2}");
    send("{'op':'storageDone','id':2,'seq':%d}".formatted(ready.path("seq").asLong()));
    JsonNode released = send("{'op':'ready','id':2}");

    assertThat(ready.path("hard").path("vote").asLong()).isEqualTo(2);
    assertThat(ready.has("messages")).isFalse();
    assertThat(ready.path("waiting")).hasSize(3);
    assertThat(nothing.has("messages")).isFalse();
    assertThat(released.path("messages")).hasSize(2);
    assertThat(released.path("messages").get(0).path("type").asString()).isEqualTo("MsgVote");
  }

  @Test
  void forcedTimeout_elapses_campaigns() {
    bootstrap("'preVote':true,'electionTicks':10");

    send("{'op':'timeout','id':3,'n':13}");
    send("{'op':'tick','id':3,'n':12}");
    String before = send("{'op':'status','id':3}").path("role").asString();
    send("{'op':'tick','id':3}");

    assertThat(before).isEqualTo("follower");
    assertThat(send("{'op':'status','id':3}").path("role").asString()).isEqualTo("precandidate");
  }

  @Test
  void committedEntriesReplaced_stepped_isFatal() {
    bootstrap("'commitInVotes':false");

    JsonNode reply =
        send(
            "{'op':'step','id':1,'msg':{'from':2,'to':1,'type':'MsgHeartbeat','term':1,'commit':9}}");

    assertThat(reply.path("fatal").asString())
        .contains("commit index 9 is beyond the last index 5");
  }

  @Test
  void invalidRequests_areErrorsAndChangeNothing() {
    bootstrap("");

    assertThat(driver.handle("nonsense").orElseThrow()).startsWith("{\"error\":");
    assertThat(send("{'op':'dance','id':1}").path("error").asString())
        .isEqualTo("unknown op dance");
    assertThat(send("{'op':'tick','id':9}").path("error").asString()).isEqualTo("no core 9");
    assertThat(send("{'op':'tick','id':1}").path("ok").asBoolean()).isTrue();
  }

  @Test
  void process_linesWritten_repliesToEachUntilQuit() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                RaftDriver.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (Writer in = new OutputStreamWriter(process.getOutputStream(), StandardCharsets.UTF_8);
        BufferedReader out =
            new BufferedReader(
                new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      in.write("{\"op\":\"new\",\"id\":1,\"voters\":[1],\"snapIndex\":1,\"snapTerm\":1}\n");
      in.write("{\"op\":\"status\",\"id\":1}\n{\"op\":\"quit\"}\n");
      in.flush();

      assertThat(out.readLine()).isEqualTo("{\"ok\":true}");
      assertThat(out.readLine()).contains("\"role\":\"candidate\"");
      assertThat(process.waitFor()).isZero();
    }
  }
}
