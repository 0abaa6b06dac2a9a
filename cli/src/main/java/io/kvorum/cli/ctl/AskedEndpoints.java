package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.client.ClientException;
import io.kvorum.proto.etcd.MemberListResponse;
import java.util.List;

/// The endpoints to which a command sends its request one by one.
final class AskedEndpoints {
  static final Flag CLUSTER = Flag.toggle("cluster", "ask all members of the cluster");

  private AskedEndpoints() {}

  static List<String> of(Invocation call) {
    if (!call.given().isOn("cluster")) {
      return call.endpoints();
    }
    try {
      MemberListResponse members = Invocation.await(call.client().members().list());
      return members.getMembersList().stream()
          .flatMap(member -> member.getClientURLsList().stream())
          .toList();
    } catch (ClientException e) {
      throw new Failure(
          Failure.FAILED,
          "failed to fetch endpoints from etcd cluster member list: " + Problems.text(e));
    }
  }
}
