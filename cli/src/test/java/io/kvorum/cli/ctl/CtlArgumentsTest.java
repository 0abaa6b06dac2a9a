package io.kvorum.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how command lines and environment variables map to requests.
class CtlArgumentsTest {
  @AutoClose private final CtlFixture ctl = new CtlFixture();

  @BeforeEach
  void stubResponses() {
    ctl.server.respond(KVGrpc.getRangeMethod(), "");
    ctl.server.respond(KVGrpc.getPutMethod(), "");
    ctl.server.respond(KVGrpc.getDeleteRangeMethod(), "");
    ctl.server.respond(AuthGrpc.getRoleGrantPermissionMethod(), "");
    ctl.server.respond(AuthGrpc.getUserAddMethod(), "");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          get a                                  | key: 'a'
          get a c                                | key: 'a' range_end: 'c'
          get --prefix ab                        | key: 'ab' range_end: 'ac'
          get --prefix true                      | key: 'true' range_end: 'truf'
          get a --prefix=false                   | key: 'a'
          get --prefix ''                        | key: '\\0' range_end: '\\0'
          get --from-key a                       | key: 'a' range_end: '\\0'
          get --from-key ''                      | key: '\\0' range_end: '\\0'
          get a "\\xff"                           | key: 'a' range_end: '\\xff'
          get a --limit=3 --limit 5 --rev 17     | key: 'a' limit: 5 revision: 17
          get a --sort-by=modify --order=DESCEND | key: 'a' sort_target: MOD sort_order: DESCEND
          get a --consistency=s --keys-only      | key: 'a' serializable: true keys_only: true
          get a --min-mod-rev=3 --max-mod-rev=8  | key: 'a' min_mod_revision: 3 max_mod_revision: 8
          get a --dial-timeout=1s --debug        | key: 'a'
          """)
  void getArguments_parsed_buildTheRequest(String commandLine, String expected) {
    ctl.assertSends(commandLine, RangeRequest.newBuilder(), expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          put größe 🔑                  | key: 'größe' value: '🔑'
          put a ''                      | key: 'a'
          put a -5                      | key: 'a' value: '-5'
          put -- -k --prev-kv           | key: '-k' value: '--prev-kv'
          put @pom.xml ${user.home}     | key: '@pom.xml' value: '${user.home}'
          put get del                   | key: 'get' value: 'del'
          put a b --lease=ff --prev-kv  | key: 'a' value: 'b' lease: 255 prev_kv: true
          put a --ignore-value          | key: 'a' ignore_value: true
          """)
  void putArguments_parsed_buildTheRequest(String commandLine, String expected) {
    ctl.assertSends(commandLine, PutRequest.newBuilder(), expected);
  }

  @Test
  void memberWithACommandInItsName_anotherIsAdded_theSettingsDoNotRunIt() {
    ctl.server.respond(
        ClusterGrpc.getMemberAddMethod(),
        "member { ID: 2 } members { ID: 1 name: '$(run)' peerURLs: 'http://a:1' }");

    assertThat(ctl.run("member add b --peer-urls http://b:1").output())
        .contains("ETCD_NAME=\"b\"\n", "ETCD_INITIAL_CLUSTER='$(run)=http://a:1'\n");
  }

  @ParameterizedTest
  @CsvSource({"endpoint hashkv, true", "endpoint hashkv --command-timeout=1m, false"})
  void hash_requested_hasOnlyAnExplicitTimeout(String commandLine, boolean canTakeHours) {
    ctl.server.respond(MaintenanceGrpc.getStatusMethod(), "");
    ctl.server.respond(MaintenanceGrpc.getHashKVMethod(), "");

    var _ = ctl.run(commandLine).output();

    assertThat(ctl.server.lastDeadline().timeRemaining(TimeUnit.HOURS) > 1).isEqualTo(canTakeHours);
  }

  @Test
  void binaryValueOnStdin_put_isSentUnchanged() {
    ctl.withStdin(ByteString.fromHex("00ff0a"))
        .assertSends("put a", PutRequest.newBuilder(), "key: 'a' value: '\\0\\xff\\n'");
  }

  @Test
  void confirmedRange_deleted_isSentToTheServer() {
    ctl.assertSends(
        "del a c --range --prev-kv",
        DeleteRangeRequest.newBuilder(),
        "key: 'a' range_end: 'c' prev_kv: true");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          read a               | permType: READ key: 'a'
          READWRITE a c        | permType: READWRITE key: 'a' range_end: 'c'
          write --prefix team/ | permType: WRITE key: 'team/' range_end: 'team0'
          write '' --prefix    | permType: WRITE key: '\\0' range_end: '\\0'
          read ''              | permType: READ key: '\\0'
          """)
  void permissionArguments_parsed_buildTheRequest(String arguments, String expected) {
    ctl.assertSends(
        "role grant-permission ops " + arguments,
        AuthRoleGrantPermissionRequest.newBuilder(),
        "name: 'ops' perm {" + expected + "}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ann:se:cret", "ann --new-user-password se:cret", "ann --interactive=false"})
  void newUser_passwordFromAnySource_isSent(String arguments) {
    ctl.withStdin("se:cret\n").run("user add " + arguments);

    assertThat(ctl.server.requests(AuthUserAddRequest.class))
        .map(user -> user.getName() + "/" + user.getPassword())
        .containsExactly("ann/se:cret");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "\r\n", "\nsecond line\n"})
  void passwordWithSpaces_onStdin_isTheWholeLine(String ending) {
    ctl.withStdin("correct horse battery" + ending).run("user add ann --interactive=false");

    assertThat(ctl.server.requests(AuthUserAddRequest.class))
        .map(AuthUserAddRequest::getPassword)
        .containsExactly("correct horse battery");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"secret \n", " secret\n", "secret\t\r\n", "secret\u00a0", "\uFEFF secret"})
  void passwordWithWhiteSpaceAroundIt_onStdin_isRefused(String file) {
    assertThat(ctl.withStdin(file).run("user add ann --interactive=false").stderr())
        .contains("begins or ends with white space")
        .doesNotContain("secret");
    assertThat(ctl.server.requests(AuthUserAddRequest.class)).isEmpty();
  }

  @Test
  void passwordFileInUtf16WithoutAByteOrderMark_onStdin_isRefused() {
    assertThat(ctl.withStdin("p\0w\0\n\0").run("user add ann --interactive=false").stderr())
        .contains("not valid UTF-8");
    assertThat(ctl.server.requests(AuthUserAddRequest.class)).isEmpty();
  }

  @Test
  void passwordFileWithAByteOrderMark_onStdin_setsTheVisiblePassword() {
    ctl.withStdin("\uFEFFsecret\r\n").run("user add ann --interactive=false");

    assertThat(ctl.server.requests(AuthUserAddRequest.class))
        .map(AuthUserAddRequest::getPassword)
        .containsExactly("secret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"add ann --interactive=false", "passwd ann --interactive=false", "add ann:"})
  void emptyPassword_fromAnySource_isRefused(String arguments) {
    assertThat(ctl.withStdin("\n").run("user " + arguments).stderr()).contains("must not be empty");
    assertThat(ctl.server.requests(AuthUserAddRequest.class)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--endpoints=n1:1 user add a:b",
        "--endpoints n1:1 user add a:b",
        "user --endpoints n1:1 add a:b",
        "user add a:b --endpoints=n1:1,n2:2"
      })
  void globalOption_atAnyPosition_applies(String commandLine) {
    ctl.run(commandLine);

    assertThat(ctl.server.authorities()).containsExactly("n1:1");
  }

  @Test
  void noEndpoints_parsed_defaultsToLocalhost() {
    ctl.run("get a");

    assertThat(ctl.server.authorities()).containsExactly("127.0.0.1:2379");
  }

  @Test
  void environmentVariables_set_actAsGlobalOptions() {
    ctl.server.respond(AuthGrpc.getAuthenticateMethod(), "token: 't'");
    ctl.environment.putAll(
        Map.of(
            "ETCDCTL_ENDPOINTS",
            "n1:1,n2:2",
            "ETCDCTL_USER",
            "ann",
            "ETCDCTL_PASSWORD",
            "${x}$$",
            "ETCDCTL_WRITE_OUT",
            "json",
            "ETCDCTL_HEX",
            "1"));

    assertThat(ctl.run("get a").output()).isEqualTo("{}\n");
    assertThat(ctl.server.authorities()).containsOnly("n1:1");
    assertThat(ctl.server.requests(AuthenticateRequest.class))
        .map(AuthenticateRequest::getPassword)
        .containsExactly("${x}$$");
  }

  @Test
  void environmentVariable_namedAfterACommandOption_isIgnored() {
    ctl.environment.put("ETCDCTL_PREFIX", "true");

    ctl.assertSends("get a", RangeRequest.newBuilder(), "key: 'a'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--endpoints=n2:2 get a", "get a --endpoints=n2:2"})
  void optionAndItsVariable_bothSet_isAnError(String commandLine) {
    ctl.environment.put("ETCDCTL_ENDPOINTS", "n1:1");

    assertThat(ctl.run(commandLine).stderr())
        .isEqualTo("Error: both --endpoints and ETCDCTL_ENDPOINTS are set\n");
  }

  @Test
  void commandName_abbreviated_isRecognized() {
    ctl.server.respond(KVGrpc.getCompactMethod(), "");

    ctl.assertSends(
        "compact 17 --physical", CompactionRequest.newBuilder(), "revision: 17 physical: true");
  }

  @ParameterizedTest
  @ValueSource(strings = {"le grant 5", "-w simple le grant 5"})
  void prefixOfLeaseAndLeave_given_meansLease(String commandLine) {
    ctl.server.respond(LeaseGrpc.getLeaseGrantMethod(), "");

    ctl.assertSends(commandLine, LeaseGrantRequest.newBuilder(), "TTL: 5");
  }

  @ParameterizedTest
  @ValueSource(strings = {"leav", "--user leave leav", "promot"})
  void leaveOrPromote_abbreviated_isUnknown(String commandLine) {
    assertThat(ctl.run(commandLine).stderr()).startsWith("Error: unknown command");
    assertThat(ctl.server.authorities()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"typo a b", "typo del", "member typo remove", "user typo g"})
  void mistypedCommand_followedByCommandName_isUnknown(String commandLine) {
    assertThat(ctl.run(commandLine).stderr()).startsWith("Error: unknown command 'typo'");
  }

  @Test
  void ambiguousAbbreviation_given_listsTheCandidates() {
    assertThat(ctl.run("a").stderr()).startsWith("Error: 'a' ").contains("'alarm', 'auth'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--help", "-h get", "-w simple leave --help", "compl bash"})
  void leave_helpOrCompletionRequested_isListed(String commandLine) {
    assertThat(ctl.run(commandLine).output()).contains("leave");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "get", "undo", "member add"})
  void helpCommand_run_printsWhatTheHelpOptionDoes(String command) {
    assertThat(ctl.run("help " + command).output())
        .isEqualTo(ctl.run(command + " --help").output());
  }

  @ParameterizedTest
  @ValueSource(strings = {"bash", "zsh", "fish"})
  void completionScript_printed_coversNestedCommands(String shell) {
    assertThat(ctl.run("completion " + shell).output()).contains("grant-permission", "write-out");
  }
}
