package io.kvorum.admin.doctor;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.health.Finding;
import java.util.List;
import org.junit.jupiter.api.Test;

class PermitCheckTest {
  private static String remedy(ByteString key) {
    return PermitCheck.permits(List.of(key), /* isRoot= */ true).toList().getFirst().getRemedy();
  }

  private static String command(String key) {
    return remedy(copyFromUtf8(key)).replaceAll("^[^`]*`|`\\.$", "");
  }

  @Test
  void keyWithShellSyntax_reported_isOneWordOfTheCommand() {
    assertThat(command("s/replica-3/1a")).isEqualTo("kvorum ctl del s/replica-3/1a");
    assertThat(command("-s/h/1a")).isEqualTo("kvorum ctl del -- -s/h/1a");
    assertThat(command("s/é's $(x)/1a")).isEqualTo("kvorum ctl del 's/é'\\''s $(x)/1a'");
    assertThat(command("s/`%\n/1a"))
        .isEqualTo("kvorum ctl del \"$(printf 's/\\140\\045\\012/1a')\"");
    assertThat(command("-  /1a")).isEqualTo("kvorum ctl del -- \"$(printf '\\055\\040\\040/1a')\"");
    assertThat(remedy(ByteString.fromHex("ff2f31"))).contains("\"$(printf '\\377/1')\"");
    assertThat(remedy(copyFromUtf8("s/\0/1a"))).contains("in the web console");
  }

  @Test
  void userWithoutTheRootRole_warned_seesNoKey() {
    List<Finding> findings =
        PermitCheck.permits(List.of(copyFromUtf8("secret/h/1a")), /* isRoot= */ false).toList();

    assertThat(findings).singleElement().asString().contains("as root").doesNotContain("secret");
  }
}
