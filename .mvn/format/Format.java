import com.google.googlejavaformat.java.Formatter;
import com.google.googlejavaformat.java.FormatterException;
import com.google.googlejavaformat.java.ImportOrderer;
import com.google.googlejavaformat.java.JavaFormatterOptions;
import com.google.googlejavaformat.java.RemoveUnusedImports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Runs google-java-format on every Java source file below a directory. `check` fails if a file is
/// not formatted, and `write` formats it. Maven starts this program on the toolchain JDK (see the
/// root pom).
public final class Format {
  private Format() {}

  public static void main(String[] args) throws Exception {
    boolean write = args[0].equals("write");
    List<Path> wrong =
        sources(Path.of(args[1])).parallelStream().filter(file -> !isFormatted(file)).toList();
    for (Path file : wrong) {
      System.out.println((write ? "formatted " : "not formatted: ") + file);
      if (write) {
        Files.writeString(file, formatted(Files.readString(file)));
      }
    }
    if (!wrong.isEmpty() && !write) {
      System.out.println("run: mvn -q -N initialize -Pformat");
      System.exit(1);
    }
  }

  private static boolean isFormatted(Path file) {
    try {
      String source = Files.readString(file);
      return formatted(source).equals(source);
    } catch (IOException | FormatterException e) {
      throw new IllegalStateException("cannot format " + file, e);
    }
  }

  private static String formatted(String source) throws FormatterException {
    String cleaned =
        ImportOrderer.reorderImports(
            RemoveUnusedImports.removeUnusedImports(source), JavaFormatterOptions.Style.GOOGLE);
    return new Formatter().formatSource(cleaned);
  }

  private static List<Path> sources(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files
          .filter(file -> file.toString().endsWith(".java"))
          .filter(file -> !root.relativize(file).toString().matches("(.*/)?(target|\\.git)/.*"))
          .sorted()
          .toList();
    }
  }
}
