package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.form.SimpleForm;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.client.Members;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberAddResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// `member …`: lists and changes the members of the cluster.
final class MemberCommands {
  private static final Flag PEER_URLS =
      Flag.text("peer-urls", "", "URLs at which other members reach it, comma-separated");

  private MemberCommands() {}

  static Command list() {
    return new Command(
        "member list",
        "",
        "Lists the members.",
        List.of(Flag.text("consistency", "l", "l: linearizable; s: what the asked member has")),
        MemberCommands::list);
  }

  private static void list(Invocation call) {
    boolean isLocal = GetCommand.isSerializable(call.given());
    Members members = call.client().members();
    call.form().members(Invocation.await(isLocal ? members.listLocally() : members.list()));
  }

  static Command add() {
    return new Command(
        "member add",
        "<name>",
        "Adds a member, and prints the settings to start it with.",
        List.of(
            PEER_URLS, Flag.toggle("learner", "add a learner, which does not vote until promoted")),
        MemberCommands::add);
  }

  private static void add(Invocation call) {
    List<String> words = call.given().words();
    if (words.isEmpty()) {
      throw Failure.badArguments("member name not provided");
    }
    if (words.size() > 1) {
      throw Failure.badArguments("too many arguments" + suggestion(words));
    }
    List<String> urls = peerUrls(call);
    Members members = call.client().members();
    MemberAddResponse response =
        Invocation.await(
            call.given().isOn("learner") ? members.addLearner(urls) : members.add(urls));
    call.form().memberAdded(response);
    if (call.form() instanceof SimpleForm) {
      call.streams().output().append(environment(words.get(0), urls, response));
    }
  }

  private static String suggestion(List<String> words) {
    StringBuilder suggestion = new StringBuilder();
    for (String word : words) {
      if (word.toLowerCase(Locale.ROOT).startsWith("http")) {
        suggestion.append(", did you mean --peer-urls=").append(word);
      }
    }
    return suggestion.toString();
  }

  private static List<String> peerUrls(Invocation call) {
    String urls = call.given().text("peer-urls");
    if (urls.isEmpty()) {
      throw Failure.badArguments("member peer urls not provided");
    }
    List<String> list = List.of(urls.split(",", -1));
    list.forEach(url -> refuseUnfit(url.strip()));
    return list;
  }

  private static void refuseUnfit(String url) {
    if (url.startsWith("unix://") || url.startsWith("unixs://")) {
      return;
    }
    if (!url.startsWith("http://") && !url.startsWith("https://")) {
      throw new Failure(Failure.FAILED, "URL scheme must be http, https, unix, or unixs: " + url);
    }
    String rest = url.substring(url.indexOf("://") + 3);
    String authority = rest.split("/", 2)[0];
    if (!authority.matches(".*:[0-9]*")) {
      throw new Failure(Failure.FAILED, "URL address does not have the form \"host:port\": " + url);
    }
    if (!authority.equals(rest)) {
      throw new Failure(Failure.FAILED, "URL must not contain a path: " + url);
    }
  }

  /// The environment variables with which the new member must be started.
  private static String environment(String name, List<String> urls, MemberAddResponse response) {
    List<String> cluster = new ArrayList<>();
    for (Member member : response.getMembersList()) {
      boolean isNew = member.getID() == response.getMember().getID();
      String memberName = isNew ? name : Utf8.encode(member.getName());
      member.getPeerURLsList().forEach(url -> cluster.add(memberName + "=" + url));
    }
    return "\nETCD_NAME="
        + Quoted.quote(name)
        + "\nETCD_INITIAL_CLUSTER="
        + Quoted.quote(String.join(",", cluster))
        + "\nETCD_INITIAL_ADVERTISE_PEER_URLS="
        + Quoted.quote(String.join(",", urls))
        + "\nETCD_INITIAL_CLUSTER_STATE=\"existing\"\n";
  }

  static Command remove() {
    return new Command(
        "member remove", "<id>", "Removes a member.", List.of(), MemberCommands::remove);
  }

  private static void remove(Invocation call) {
    long id = id(call);
    call.form().memberRemoved(id, Invocation.await(call.client().members().remove(id)));
  }

  private static long id(Invocation call) {
    List<String> words = call.given().words();
    if (words.size() != 1) {
      throw Failure.badArguments("member ID is not provided");
    }
    return Ids.member(words.get(0));
  }

  static Command update() {
    return new Command(
        "member update",
        "<id>",
        "Changes the peer URLs of a member.",
        List.of(PEER_URLS),
        MemberCommands::update);
  }

  private static void update(Invocation call) {
    long id = id(call);
    List<String> urls = peerUrls(call);
    call.form().memberUpdated(id, Invocation.await(call.client().members().update(id, urls)));
  }

  static Command promote() {
    return new Command(
        "member promote",
        "<id>",
        "Makes a learner a voting member.",
        List.of(),
        MemberCommands::promote);
  }

  private static void promote(Invocation call) {
    long id = id(call);
    call.form().memberPromoted(id, Invocation.await(call.client().members().promote(id)));
  }
}
