package io.kvorum.cli.ctl;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.TxnRequest;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionCommandTest {
  @AutoClose private final CtlFixture ctl = new CtlFixture();

  @BeforeEach
  void stubResponse() {
    ctl.server.respond(KVGrpc.getTxnMethod(), "succeeded: true");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ver("a") > "3"           | target: VERSION result: GREATER key: 'a' version: 3
          create("a") = "0"        | target: CREATE result: EQUAL key: 'a' create_revision: 0
          mod("a b") < "17"        | target: MOD result: LESS key: 'a b' mod_revision: 17
          value("a)") != "x\\"\\xff" | target: VALUE result: NOT_EQUAL key: 'a)' value: 'x"\\xff'
          lease("a") = "ff"        | target: LEASE result: EQUAL key: 'a' lease: 255
          """)
  void comparison_parsed_isSent(String line, String expected) {
    ctl.withStdin(line + "\n\n\n\n")
        .assertSends("txn", TxnRequest.newBuilder(), "compare {" + expected + "}");
  }

  @Test
  void requests_inBothSections_goToTheirBranches() {
    String input =
        """

        put a "one\\ttwo $1" --prev-kv
        get --prefix 'b\\n'

        del c

        """;

    ctl.withStdin(input)
        .assertSends(
            "txn",
            TxnRequest.newBuilder(),
            """
            success { request_put { key: 'a' value: 'one\\ttwo $1' prev_kv: true } }
            success { request_range { key: 'b\\\\n' range_end: 'b\\\\o' } }
            failure { request_delete_range { key: 'c' } }
            """);
  }

  @Test
  void fileWithAByteOrderMark_onStdin_isReadWithoutIt() {
    ctl.withStdin("\uFEFF\r\ndel c\r\n\r\n\r\n")
        .assertSends(
            "txn", TxnRequest.newBuilder(), "success { request_delete_range { key: 'c' } }");
  }

  @Test
  void keyInAnotherEncoding_onStdin_isRefused() {
    ByteString input =
        copyFromUtf8("\ndel ").concat(ByteString.fromHex("ffc3a4")).concat(copyFromUtf8("\n\n\n"));

    assertThat(ctl.withStdin(input).run("txn").stderr()).contains("not valid UTF-8");
    assertThat(ctl.server.requests(TxnRequest.class)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "create\n\n\n\n",
        "age(\"a\") > \"1\"\n\n\n\n",
        "ver(\"a\") > \"x\"\n\n\n\n",
        "ver(\"a\") >= \"1\"\n\n\n\n",
        "\nput\n\n\n",
        "\nwatch a\n\n\n",
        "\nput a \"\\q\"\n\n\n",
        "\nput a b\n\ndel a\n"
      })
  void invalidOrTruncatedInput_read_sendsNothing(String input) {
    assertThat(ctl.withStdin(input).run("txn").exitCode()).isEqualTo(ExitCode.INVALID_INPUT);
    assertThat(ctl.server.requests(TxnRequest.class)).isEmpty();
  }

  @Test
  void interactiveMode_run_promptsForEachSection() {
    assertThat(ctl.withStdin("\n\n\n").run("txn -i").output())
        .isEqualTo(
            """
            compares:
            success requests (get, put, del):
            failure requests (get, put, del):
            SUCCESS
            """);
  }
}
