package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.Message;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.ctl.HexIds.MemberIdConverter;
import io.kvorum.cli.output.OutputFormat;
import io.kvorum.cli.output.ShellWord;
import io.kvorum.client.core.ClusterClient;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberAddResponse;
import io.kvorum.proto.etcd.MemberPromoteResponse;
import io.kvorum.proto.etcd.MemberRemoveResponse;
import io.kvorum.proto.etcd.MemberUpdateResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import java.util.List;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "member", description = "Manage cluster membership.")
record MemberCommand(CommandContext context) {
  private static final String PEER_URLS = "The member's peer URLs.";

  @Command(description = "List the members.")
  void list(@Mixin ConsistencyOption consistency) {
    context.print(consistency.isSerializable() ? members().listSerializable() : members().list());
  }

  @Command(description = "Add a member and print the settings to start it with.")
  void add(
      @Parameters(paramLabel = "<name>") String name,
      @Option(
              names = "--peer-urls",
              paramLabel = "<url>",
              split = ",",
              required = true,
              description = PEER_URLS)
          List<String> peerUrls,
      @Option(
              names = "--learner",
              description = "Add a learner, which does not vote until promoted.")
          boolean learner) {
    MemberAddResponse response =
        await(learner ? members().addLearner(peerUrls) : members().add(peerUrls));
    long id = response.getMember().getID();
    print(response, response.getHeader(), id, learner ? "added as learner to" : "added to");
    if (context.format() != OutputFormat.SIMPLE) {
      return;
    }
    StringJoiner cluster = new StringJoiner(",");
    for (Member member : response.getMembersList()) {
      String memberName = member.getID() == id ? name : member.getName();
      member.getPeerURLsList().forEach(url -> cluster.add(memberName + "=" + url));
    }
    context.println("");
    printVariable("ETCD_NAME", name);
    printVariable("ETCD_INITIAL_CLUSTER", cluster.toString());
    printVariable("ETCD_INITIAL_ADVERTISE_PEER_URLS", String.join(",", peerUrls));
    printVariable("ETCD_INITIAL_CLUSTER_STATE", "existing");
  }

  /// Uses double quotes, as etcdctl does, unless a shell would interpret something within them.
  /// Each member chooses its own name.
  private void printVariable(String name, String value) {
    boolean isPlain = value.matches("[ -~&&[^\"$`\\\\!]]*");
    context.println(name + "=" + (isPlain ? '"' + value + '"' : ShellWord.of(value)));
  }

  @Command(description = "Remove a member.")
  void remove(@Parameters(paramLabel = "<id>", converter = MemberIdConverter.class) long id) {
    MemberRemoveResponse response = await(members().remove(id));
    print(response, response.getHeader(), id, "removed from");
  }

  @Command(description = "Change a member's peer URLs.")
  void update(
      @Parameters(paramLabel = "<id>", converter = MemberIdConverter.class) long id,
      @Option(
              names = "--peer-urls",
              paramLabel = "<url>",
              split = ",",
              required = true,
              description = PEER_URLS)
          List<String> peerUrls) {
    MemberUpdateResponse response = await(members().update(id, peerUrls));
    print(response, response.getHeader(), id, "updated in");
  }

  @Command(description = "Promote a learner to a voting member.")
  void promote(@Parameters(paramLabel = "<id>", converter = MemberIdConverter.class) long id) {
    MemberPromoteResponse response = await(members().promote(id));
    print(response, response.getHeader(), id, "promoted in");
  }

  private ClusterClient members() {
    return context.client().members();
  }

  private void print(Message response, ResponseHeader header, long id, String change) {
    String summary = "Member %16x %s cluster %16x".formatted(id, change, header.getClusterId());
    context.printer().print(response, summary);
  }
}
