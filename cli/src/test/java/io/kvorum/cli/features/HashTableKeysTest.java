package io.kvorum.cli.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.type.WildcardType;
import javax.lang.model.util.Types;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that no client can slow down a hash table of the server with keys that collide (decision
/// 13).
///
/// Collisions are harmless if the key is hashed by identity, or if it is comparable and the table
/// is a `HashMap` or one of its relatives, which turn a long chain into a tree. Neither is true of
/// `ByteString`, of lists, or of most records. A table with any other key needs
/// `@SuppressWarnings("HashCollisions")`, and a comment that says why nobody can fill it with
/// colliding keys.
///
/// The types of the keys are erased in class files, so this test has the compiler infer them.
class HashTableKeysTest {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", ".."));
  private static final List<String> SERVER_MODULES =
      List.of("common", "raft", "lease", "mvcc", "replica", "kvserver", "features");
  private static final String SUPPRESSION = "HashCollisions";

  /// The constructors and methods that build a table which turns long chains into trees.
  private static final Pattern WITH_TREES =
      Pattern.compile(
          "(Linked|Concurrent)?Hash(Map|Set)[.](<init>|new.*)"
              + "|Collectors[.](toSet|toMap|toConcurrentMap|groupingBy.*)|Stream[.]distinct");

  /// Those that build a table which searches its collisions one by one. `Set.of` and `Map.of` take
  /// a fixed number of arguments.
  private static final Pattern WITHOUT_TREES =
      Pattern.compile(
          "(Set|Map)[.]copyOf|Collectors[.]toUnmodifiable(Set|Map)|(WeakHashMap|Hashtable)[.]<init>");

  /// A file without any of these words builds no such table, and need not be compiled.
  private static final Pattern CANDIDATE =
      Pattern.compile(
          "Hash(Map|Set|table)|to(Unmodifiable|Concurrent)?(Set|Map)\\(|groupingBy|distinct\\(|(Set|Map)[.]copyOf");

  @Test
  void serverSources_hashTables_haveKeysWhoseCollisionsAreHarmless() throws IOException {
    List<Path> sources = new ArrayList<>();
    for (String module : SERVER_MODULES) {
      try (Stream<Path> files = Files.walk(ROOT.resolve(module))) {
        for (Path file : files.filter(HashTableKeysTest::isMainSource).toList()) {
          if (CANDIDATE.matcher(Files.readString(file)).find()) {
            sources.add(file);
          }
        }
      }
    }

    assertThat(sources).hasSizeGreaterThan(50);
    assertThat(findVulnerableTables(sources)).isEmpty();
  }

  @Test
  void exampleSource_checked_onlyVulnerableTablesAreReported(@TempDir Path directory)
      throws IOException {
    String source =
        """
        import com.google.protobuf.ByteString;
        import java.util.*;
        import java.util.stream.Collectors;
        class Example {
          record Pair(String name, long id) {}
          Map<ByteString, Long> bytes = new HashMap<>();
          Set<Pair> pairs = java.util.concurrent.ConcurrentHashMap.newKeySet();
          Object distinct = List.of(ByteString.EMPTY).stream().distinct();
          Object groups = List.of(1).stream().collect(Collectors.groupingBy(i -> List.of(i)));
          Set<String> copy = Set.copyOf(List.of("a"));
          java.util.function.Supplier<Set<Pair>> factory = HashSet::new;
          Map<String, Long> names = new HashMap<>();
          Set<Example> identities = new LinkedHashSet<>();
          Object sorted = List.of(ByteString.EMPTY).stream().collect(Collectors.groupingBy(
              it -> it, () -> new TreeMap<>(ByteString.unsignedLexicographicalComparator()), Collectors.toList()));
          @SuppressWarnings("HashCollisions") Set<Pair> few = new HashSet<>();
        }
        """;

    List<String> findings =
        findVulnerableTables(List.of(Files.writeString(directory.resolve("Example.java"), source)));

    assertThat(findings)
        .map(finding -> finding.split(":", -1)[1])
        .containsExactly("6", "7", "8", "9", "10", "11");
  }

  private static boolean isMainSource(Path file) {
    return file.toString().contains("/src/main/java/") && file.toString().endsWith(".java");
  }

  private static List<String> findVulnerableTables(List<Path> sources) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    var diagnostics = new DiagnosticCollector<JavaFileObject>();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, UTF_8)) {
      var task =
          (JavacTask)
              compiler.getTask(
                  null,
                  files,
                  diagnostics,
                  List.of("-proc:none", "-cp", System.getProperty("java.class.path")),
                  null,
                  files.getJavaFileObjectsFromPaths(sources));
      Iterable<? extends CompilationUnitTree> units = task.parse();
      task.analyze();
      assertThat(diagnostics.getDiagnostics())
          .filteredOn(it -> it.getKind() == Diagnostic.Kind.ERROR)
          .isEmpty();
      Scanner scanner = new Scanner(task);
      units.forEach(unit -> scanner.scan(unit, null));
      return scanner.findings;
    }
  }

  private static final class Scanner extends TreePathScanner<@Nullable Void, @Nullable Void> {
    private final Trees trees;
    private final Types types;
    private final List<String> findings = new ArrayList<>();

    Scanner(JavacTask task) {
      this.trees = Trees.instance(task);
      this.types = task.getTypes();
    }

    @Override
    public @Nullable Void visitNewClass(NewClassTree tree, @Nullable Void unused) {
      check(tree);
      return super.visitNewClass(tree, null);
    }

    @Override
    public @Nullable Void visitMemberReference(MemberReferenceTree tree, @Nullable Void unused) {
      check(tree);
      return super.visitMemberReference(tree, null);
    }

    @Override
    public @Nullable Void visitMethodInvocation(MethodInvocationTree tree, @Nullable Void unused) {
      // The collectors with three or four parameters can be given a map factory, which is checked.
      String name = nameOf(trees.getElement(getCurrentPath()));
      int arguments = tree.getArguments().size();
      boolean hasFactory =
          name.startsWith("Collectors.groupingBy") ? arguments == 3 : arguments == 4;
      if (!hasFactory) {
        check(tree);
      }
      return super.visitMethodInvocation(tree, null);
    }

    private void check(Tree tree) {
      String name = nameOf(trees.getElement(getCurrentPath()));
      boolean hasTrees = WITH_TREES.matcher(name).matches();
      if (!hasTrees && !WITHOUT_TREES.matcher(name).matches()) {
        return;
      }
      TypeMirror key = keyType(trees.getTypeMirror(getCurrentPath()));
      if (!isHarmless(key, hasTrees) && !isSuppressed()) {
        CompilationUnitTree unit = getCurrentPath().getCompilationUnit();
        long position = trees.getSourcePositions().getStartPosition(unit, tree);
        findings.add(
            "%s:%d: %s with keys of %s"
                .formatted(
                    Path.of(unit.getSourceFile().getName()).getFileName(),
                    unit.getLineMap().getLineNumber(position),
                    name,
                    key));
      }
    }

    private static String nameOf(Element method) {
      return requireNonNull(method.getEnclosingElement()).getSimpleName()
          + "."
          + method.getSimpleName();
    }

    /// Returns the first type argument of a table or a stream. A collector or a factory is generic
    /// in the table that it returns, which is its last argument.
    private static TypeMirror keyType(TypeMirror type) {
      if (type instanceof WildcardType wildcard && wildcard.getExtendsBound() != null) {
        return keyType(wildcard.getExtendsBound());
      }
      if (!(type instanceof DeclaredType declared) || declared.getTypeArguments().isEmpty()) {
        return type;
      }
      String name = declared.asElement().getSimpleName().toString();
      return Set.of("Collector", "Supplier", "Function").contains(name)
          ? keyType(declared.getTypeArguments().getLast())
          : declared.getTypeArguments().getFirst();
    }

    private boolean isHarmless(TypeMirror key, boolean hasTrees) {
      if (!(key instanceof DeclaredType declared
          && declared.asElement() instanceof TypeElement type)) {
        return false;
      }
      if (type.getKind() == ElementKind.ENUM || (hasTrees && isComparableToItself(type))) {
        return true;
      }
      if (type.getModifiers().contains(Modifier.SEALED)) {
        return type.getPermittedSubclasses().stream().allMatch(it -> isHarmless(it, hasTrees));
      }
      return type.getKind() == ElementKind.CLASS && isHashedByIdentity(type);
    }

    /// `HashMap` requires exactly this form, and ignores an inherited `compareTo`.
    private boolean isComparableToItself(TypeElement type) {
      return type.getInterfaces().stream()
          .anyMatch(it -> it.toString().equals("java.lang.Comparable<" + type + ">"));
    }

    /// An abstract class, or `Object` itself, could stand for any key.
    private boolean isHashedByIdentity(TypeElement type) {
      return !type.getModifiers().contains(Modifier.ABSTRACT)
          && !isObject(type)
          && inheritsHashCodeFromObject(type);
    }

    private boolean inheritsHashCodeFromObject(TypeElement type) {
      return isObject(type)
          || (type.getEnclosedElements().stream()
                  .noneMatch(member -> member.getSimpleName().contentEquals("hashCode"))
              && inheritsHashCodeFromObject((TypeElement) types.asElement(type.getSuperclass())));
    }

    private static boolean isObject(TypeElement type) {
      return type.getQualifiedName().contentEquals("java.lang.Object");
    }

    /// Only a variable or a method can have the suppression, so that it covers little.
    private boolean isSuppressed() {
      for (TreePath path = getCurrentPath(); path != null; path = path.getParentPath()) {
        Tree.Kind kind = path.getLeaf().getKind();
        if (kind == Tree.Kind.VARIABLE || kind == Tree.Kind.METHOD) {
          SuppressWarnings names = trees.getElement(path).getAnnotation(SuppressWarnings.class);
          if (names != null && List.of(names.value()).contains(SUPPRESSION)) {
            return true;
          }
        }
      }
      return false;
    }
  }
}
