package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Checks that comments, tests and docs cite only existing rules and sections of `docs/spec`, using
/// fully qualified names, and only existing decisions of `docs/decisions`.
class CitationsTest {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));
  private static final Pattern SOURCE = Pattern.compile(".+\\.(java|md|scenario|patch)");
  private static final Pattern LINE_END = Pattern.compile("\\R[+ ]? *(///?|#)? *");

  private static final Pattern RULE = Pattern.compile("\\b(raft|mvcc)-[A-Z]+[0-9]+");
  private static final Pattern RULE_DEFINITION = Pattern.compile("\\*\\*(" + RULE + ")\\*\\*");
  private static final Pattern SECTION_HEADING = Pattern.compile("(?m)^##+ ([0-9]+(\\.[0-9]+)?)");

  /// Matches `spec/PAGE.md §1, §2.3`, or `[PAGE.md](PAGE.md) §1` between spec pages.
  private static final Pattern SECTIONS =
      Pattern.compile("(?:spec/|]\\()([a-z0-9.-]+\\.md)\\)?((,|–| and| to)? ?§[0-9.]*[0-9])+");

  private static final Pattern SECTION = Pattern.compile("§([0-9.]*[0-9])");

  /// Matches a page without its directory, or a parenthesized rule without its spec prefix.
  private static final Pattern UNQUALIFIED =
      Pattern.compile(
          "(?<!/)\\b(api|operations|raft|mvcc)\\.md (§|[A-Z]+[0-9]).*"
              + "|// .*\\([A-Z]{1,2}[0-9]{1,2}[,)].*");

  private static final Path DECISION_PAGES = ROOT.resolve("docs/decisions");
  private static final Pattern DECISION_HEADING = Pattern.compile("(?m)^##? ([0-9]+)\\. ");
  private static final Pattern INDEX_ROW =
      Pattern.compile("(?m)^\\| \\[.+]\\((.+\\.md)\\) .*\\| ([0-9, ]+) \\|$");
  private static final Pattern NUMBER = Pattern.compile("[0-9]+");

  /// Decisions are also cited by messages, build files, and the scripts `kvorum` and `.ci/run`.
  private static final Pattern DECISION_SOURCE =
      Pattern.compile(SOURCE + "|.+\\.(proto|xml)|kvorum|run");

  /// Matches `decision 7`, `Decision record 2`, or `decisions 8, 9 and 35`.
  private static final Pattern DECISIONS =
      Pattern.compile(
          "\\b[Dd]ecision( record)? \\[?[0-9]+|\\b[Dd]ecisions [0-9]+((,|,? and) [0-9]+)*");

  private final List<String> rules = new ArrayList<>();
  private final List<String> sections = new ArrayList<>();

  @BeforeEach
  void readSpecifications() throws IOException {
    try (Stream<Path> pages = Files.list(ROOT.resolve("docs/spec"))) {
      for (Path page : pages.toList()) {
        String text = Files.readString(page);
        RULE_DEFINITION.matcher(text).results().forEach(rule -> rules.add(rule.group(1)));
        SECTION_HEADING
            .matcher(text)
            .results()
            .forEach(section -> sections.add(page.getFileName() + " §" + section.group(1)));
      }
    }
  }

  @Test
  void rulesAndSections_haveUniqueNames() {
    assertThat(rules).hasSizeGreaterThan(100).doesNotHaveDuplicates();
    assertThat(sections).hasSizeGreaterThan(80).doesNotHaveDuplicates();
  }

  @Test
  void everyCitedRuleAndSection_exists() throws IOException {
    assertThat(findInFiles(SOURCE, this::unresolvedCitations)).isEmpty();
  }

  @Test
  void decisions_haveUniqueNumbers() throws IOException {
    assertThat(readDecisions().stream().map(Decision::number))
        .hasSizeGreaterThan(30)
        .doesNotHaveDuplicates();
  }

  @Test
  void decisionIndex_listsEachNumberWithItsPage() throws IOException {
    List<Decision> listed = new ArrayList<>();
    Matcher row = INDEX_ROW.matcher(Files.readString(DECISION_PAGES.resolve("index.md")));
    while (row.find()) {
      numbersIn(row.group(2)).forEach(number -> listed.add(new Decision(number, row.group(1))));
    }

    assertThat(listed).containsExactlyInAnyOrderElementsOf(readDecisions());
  }

  @Test
  void everyCitedDecision_exists() throws IOException {
    List<String> numbers = readDecisions().stream().map(Decision::number).toList();

    List<String> unresolved =
        findInFiles(
            DECISION_SOURCE,
            text -> citedDecisions(text).filter(number -> !numbers.contains(number)).toList());

    assertThat(unresolved).isEmpty();
  }

  private record Decision(String number, String page) {}

  private static List<Decision> readDecisions() throws IOException {
    List<Decision> decisions = new ArrayList<>();
    try (Stream<Path> pages = Files.list(DECISION_PAGES)) {
      for (Path page : pages.toList()) {
        Matcher heading = DECISION_HEADING.matcher(Files.readString(page));
        while (heading.find()) {
          decisions.add(new Decision(heading.group(1), page.getFileName().toString()));
        }
      }
    }
    return decisions;
  }

  private static Stream<String> citedDecisions(String text) {
    return DECISIONS
        .matcher(LINE_END.matcher(text).replaceAll(" "))
        .results()
        .flatMap(citation -> numbersIn(citation.group()));
  }

  private static Stream<String> numbersIn(String text) {
    return NUMBER.matcher(text).results().map(MatchResult::group);
  }

  /// Returns what `finder` reports for the text of each file, prefixed with the file's path.
  private static List<String> findInFiles(Pattern names, Function<String, List<String>> finder)
      throws IOException {
    List<String> unresolved = new ArrayList<>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            return folder.endsWith("target")
                    || folder.endsWith(".git")
                    || folder.endsWith("node_modules")
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            if (attributes.isRegularFile()
                && names.matcher(file.getFileName().toString()).matches()) {
              for (String citation : finder.apply(Files.readString(file))) {
                unresolved.add(ROOT.relativize(file) + ": " + citation);
              }
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return unresolved;
  }

  private List<String> unresolvedCitations(String text) {
    List<String> cited = new ArrayList<>();
    RULE.matcher(text).results().forEach(rule -> cited.add(rule.group()));
    Matcher group = SECTIONS.matcher(LINE_END.matcher(text).replaceAll(" "));
    while (group.find()) {
      SECTION
          .matcher(group.group())
          .results()
          .forEach(section -> cited.add(group.group(1) + " §" + section.group(1)));
    }
    cited.removeAll(rules);
    cited.removeAll(sections);
    UNQUALIFIED.matcher(text).results().forEach(shortened -> cited.add(shortened.group()));
    return cited;
  }
}
