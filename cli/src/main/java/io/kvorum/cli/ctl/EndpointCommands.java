package io.kvorum.cli.ctl;

import io.grpc.Status;
import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.form.EndpointHash;
import io.kvorum.cli.ctl.form.EndpointHealth;
import io.kvorum.cli.ctl.form.EndpointStatus;
import io.kvorum.cli.ctl.golang.Durations;
import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// `endpoint …`: shows the state of members.
final class EndpointCommands {
  private EndpointCommands() {}

  static Command health() {
    return new Command(
        "endpoint health",
        "",
        "Shows whether members serve requests.",
        List.of(AskedEndpoints.CLUSTER),
        EndpointCommands::health);
  }

  private static void health(Invocation call) {
    List<CompletableFuture<EndpointHealth>> asked = new ArrayList<>();
    for (String endpoint : AskedEndpoints.of(call)) {
      Client client = call.client(endpoint);
      asked.add(CompletableFuture.supplyAsync(() -> health(endpoint, client)));
    }
    List<EndpointHealth> health = asked.stream().map(CompletableFuture::join).toList();
    call.form().health(health);
    if (health.stream().anyMatch(endpoint -> !endpoint.problem().isEmpty())) {
      throw new Failure(Failure.FAILED, "unhealthy cluster");
    }
  }

  /// Reads a key, which needs a quorum, and then asks for alarms. Members know that a user may not
  /// read the key only after they have asked the quorum, so such an answer is as good.
  private static EndpointHealth health(String endpoint, Client client) {
    long start = System.nanoTime();
    String problem = "";
    try {
      var _ = Invocation.await(client.kv().get("health"));
    } catch (ClientException e) {
      problem = e.code() == Status.Code.PERMISSION_DENIED ? "" : Problems.text(e);
    }
    String took = Durations.format(Duration.ofNanos(System.nanoTime() - start));
    return new EndpointHealth(endpoint, took, problem.isEmpty() ? alarms(client) : problem);
  }

  private static String alarms(Client client) {
    List<AlarmMember> alarms;
    try {
      alarms = Invocation.await(client.maintenance().alarms()).getAlarmsList();
    } catch (ClientException e) {
      return "Unable to fetch the alarm list";
    }
    StringBuilder problem = new StringBuilder();
    for (AlarmMember alarm : alarms) {
      boolean isKnown =
          alarm.getAlarm() == AlarmType.NOSPACE || alarm.getAlarm() == AlarmType.CORRUPT;
      problem.append(isKnown ? alarm.getAlarm().name() : "UNKNOWN").append(' ');
    }
    return alarms.isEmpty() ? "" : "Active Alarm(s): " + problem;
  }

  static Command status() {
    return new Command(
        "endpoint status",
        "",
        "Shows version, size, leader and Raft state of members.",
        List.of(AskedEndpoints.CLUSTER),
        EndpointCommands::status);
  }

  private static void status(Invocation call) {
    List<EndpointStatus> status = new ArrayList<>();
    List<String> endpoints = AskedEndpoints.of(call);
    for (String endpoint : endpoints) {
      try {
        status.add(
            new EndpointStatus(
                endpoint, Invocation.await(call.client(endpoint).maintenance().status())));
      } catch (ClientException e) {
        complain(call, "status", endpoint, e);
      }
    }
    call.form().status(status);
    if (status.size() < endpoints.size()) {
      throw Failure.silent(Failure.FAILED);
    }
  }

  private static void complain(
      Invocation call, String subject, String endpoint, ClientException reason) {
    String what = "Failed to get the " + subject + " of endpoint " + endpoint;
    call.streams().errors().append(what + " (" + Problems.text(reason) + ")\n");
  }

  static Command hashKv() {
    return new Command(
        "endpoint hashkv",
        "",
        "Shows a hash of the members' data.",
        List.of(AskedEndpoints.CLUSTER, Flag.number("rev", 0, "hash the data of this revision")),
        EndpointCommands::hashKv);
  }

  private static void hashKv(Invocation call) {
    long revision = call.given().number("rev");
    List<EndpointHash> hashes = new ArrayList<>();
    String problem = "";
    for (String endpoint : AskedEndpoints.of(call)) {
      try {
        hashes.add(
            new EndpointHash(
                endpoint, Invocation.await(call.client(endpoint).maintenance().hashKv(revision))));
      } catch (ClientException e) {
        complain(call, "hash", endpoint, e);
        problem = Problems.text(e);
      }
    }
    call.form().hashes(hashes);
    if (!problem.isEmpty()) {
      throw new Failure(Failure.FAILED, problem);
    }
  }
}
