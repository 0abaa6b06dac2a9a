package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.form.Form;
import io.kvorum.cli.ctl.form.SimpleForm;
import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Numbers;
import io.kvorum.client.ClientException;
import io.kvorum.client.Lease;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// `lease …`: grants, renews, shows and revokes leases.
final class LeaseCommands {
  private LeaseCommands() {}

  static Command grant() {
    return new Command(
        "lease grant",
        "<ttl>",
        "Grants a lease for <ttl> seconds.",
        List.of(),
        LeaseCommands::grant);
  }

  private static void grant(Invocation call) {
    String ttl = onlyWord(call, "lease grant command needs TTL argument");
    long seconds;
    try {
      seconds = Numbers.signed(ttl, 10);
    } catch (BadText e) {
      throw Failure.badArguments("bad TTL (" + e.getMessage() + ")");
    }
    Lease leases = call.client().lease();
    try {
      call.form().granted(Invocation.await(leases.grant(Duration.ofSeconds(seconds))));
    } catch (ClientException e) {
      throw new Failure(Failure.FAILED, "failed to grant lease (" + Problems.text(e) + ")");
    }
  }

  private static String onlyWord(Invocation call, String usage) {
    List<String> words = call.given().words();
    if (words.size() != 1) {
      throw Failure.badArguments(usage);
    }
    return words.get(0);
  }

  static Command revoke() {
    return new Command(
        "lease revoke",
        "<id>",
        "Revokes a lease and deletes its keys.",
        List.of(),
        LeaseCommands::revoke);
  }

  private static void revoke(Invocation call) {
    long id = Ids.lease(onlyWord(call, "lease revoke command needs 1 argument"));
    Lease leases = call.client().lease();
    try {
      call.form().revoked(id, Invocation.await(leases.revoke(id)));
    } catch (ClientException e) {
      throw new Failure(Failure.FAILED, "failed to revoke lease (" + Problems.text(e) + ")");
    }
  }

  static Command timeToLive() {
    return new Command(
        "lease timetolive",
        "<id>",
        "Shows how many seconds a lease has left.",
        List.of(Flag.toggle("keys", "show the attached keys, too")),
        LeaseCommands::timeToLive);
  }

  private static void timeToLive(Invocation call) {
    String word = onlyWord(call, "lease timetolive command needs lease ID as argument");
    boolean withKeys = call.given().isOn("keys");
    Lease leases = call.patientClient().lease();
    long id = Ids.lease(word);
    LeaseTimeToLiveResponse response =
        connected(withKeys ? leases.timeToLiveWithKeys(id) : leases.timeToLive(id));
    call.form().timeToLive(response, withKeys ? Form.Detail.WITH_KEYS : Form.Detail.WITHOUT_KEYS);
  }

  /// Waits for an answer. Like etcdctl, reports every failure with the exit status of a failed
  /// connection.
  private static <T> T connected(CompletableFuture<T> answer) {
    try {
      return Invocation.await(answer);
    } catch (ClientException e) {
      throw new Failure(Failure.NO_CONNECTION, Problems.text(e));
    }
  }

  static Command list() {
    return new Command("lease list", "", "Lists all leases.", List.of(), LeaseCommands::list);
  }

  private static void list(Invocation call) {
    call.form().leases(connected(call.patientClient().lease().list()));
  }

  static Command keepAlive() {
    return new Command(
        "lease keep-alive",
        "<id>",
        "Keeps renewing a lease until interrupted.",
        List.of(Flag.toggle("once", "renew the lease only once")),
        LeaseCommands::keepAlive);
  }

  private static void keepAlive(Invocation call) throws InterruptedException {
    long id = Ids.lease(onlyWord(call, "lease keep-alive command needs lease ID as argument"));
    Lease leases = call.patientClient().lease();
    LeaseKeepAliveResponse renewed = connected(leases.renew(id));
    if (call.given().isOn("once")) {
      if (renewed.getTTL() <= 0) {
        throw new Failure(Failure.NO_CONNECTION, "etcdserver: requested lease not found");
      }
      call.form().renewed(renewed);
      return;
    }
    while (renewed.getTTL() > 0) {
      call.form().renewed(renewed);
      call.streams().flush();
      Thread.sleep(Duration.ofSeconds(renewed.getTTL()).dividedBy(3));
      renewed =
          connected(
              leases
                  .renew(id)
                  .completeOnTimeout(
                      LeaseKeepAliveResponse.getDefaultInstance(),
                      renewed.getTTL(),
                      TimeUnit.SECONDS));
    }
    if (call.form() instanceof SimpleForm simple) {
      simple.lost(id);
    }
  }
}
