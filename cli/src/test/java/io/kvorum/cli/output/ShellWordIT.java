package io.kvorum.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.SurrogateEscape;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShellWordIT {
  private static final List<String> PIECES =
      List.of(
          "'",
          "\"",
          "\\",
          "\n",
          "\t",
          " ",
          "$x",
          "$(echo run)",
          "`echo run`",
          "';echo run;'",
          "%s",
          "%",
          "-",
          "!",
          "*",
          "~",
          "#",
          "{a,b}",
          ")",
          "\\n",
          "7",
          "/app/",
          "größe",
          "\u001b[2J",
          Character.toString(0x202e));

  private final SplittableRandom random = new SplittableRandom(Long.getLong("kvorum.seed", 1));

  @ParameterizedTest
  @ValueSource(strings = {"dash", "bash"})
  void generatedNames_pastedIntoAShell_arriveUnchanged(String shell, @TempDir Path directory)
      throws Exception {
    List<String> names = Stream.generate(this::name).limit(500).toList();
    String words = names.stream().map(ShellWord::of).collect(Collectors.joining(" "));
    Path script = Files.writeString(directory.resolve("script"), "printf '%s\\0' " + words, UTF_8);

    Process process =
        new ProcessBuilder(shell, script.toString())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();

    String output = SurrogateEscape.decode(ByteString.readFrom(process.getInputStream()));
    assertThat(output.split("\0", -1)).startsWith(names.toArray(String[]::new)).hasSize(501);
    assertThat(process.waitFor()).isZero();
    assertThat(words).doesNotContainPattern("[\\p{C}&&[^\n]]|\n[^\n\"]");
  }

  @Test
  void ordinaryNames_quoted_stayReadable() {
    assertThat(ShellWord.of("/app/")).isEqualTo("/app/");
    assertThat(ShellWord.of("my größe")).isEqualTo("'my größe'");
  }

  private String name() {
    ByteString name = ByteString.EMPTY;
    for (int count = random.nextInt(6); count > 0; count--) {
      name =
          name.concat(
              random.nextInt(5) == 0
                  ? ByteString.copyFrom(new byte[] {(byte) random.nextInt(1, 256)})
                  : ByteString.copyFromUtf8(PIECES.get(random.nextInt(PIECES.size()))));
    }
    return SurrogateEscape.decode(name);
  }
}
