package io.kvorum.cli.admin;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.cli.output.ShellWord;
import io.kvorum.proto.admin.KeySelector;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The arguments with which `history`, `diff`, `rollback`, and `undo` select keys and changes.
/// `--key` and `--user` are taken by etcdctl's options for TLS and authentication.
final class SelectorOptions {
  private static final Pattern NAMESPACE_NAME = Pattern.compile("[a-z0-9-]{1,63}");

  @Mixin private KeyArguments keys;

  @Option(
      names = "--glob",
      paramLabel = "<pattern>",
      description =
          "Select the keys that match, in addition to those of <key> and --namespace. * also matches slashes. Can be repeated.")
  private List<ByteString> globs = new ArrayList<>();

  @Option(
      names = "--namespace",
      paramLabel = "<name>",
      description =
          "Select a Kubernetes namespace and its objects, in addition to the keys of <key> and --glob.")
  private @Nullable String namespace;

  @Option(
      names = "--author",
      paramLabel = "<name>",
      description =
          "Select only the changes by this user or certificate (default: all users). --user selects nothing; it only authenticates you.")
  private @Nullable String author;

  @Option(names = "--only-deleted", description = "Select only deletes and deleted keys.")
  private boolean onlyDeleted;

  /// @param revisionOption the option with which the command takes a revision
  SelectorOptions(String revisionOption) {
    this.keys = new KeyArguments(revisionOption);
  }

  /// Returns the key argument, unless other arguments widen it to a range.
  Optional<ByteString> singleKey() {
    return keys.singleKey();
  }

  /// Returns advice for a single key that may have been meant as a prefix or a pattern.
  Optional<String> wideningHint() {
    return singleKey()
        .map(SurrogateEscape::decode)
        .map(key ->
            key.contains("*")
                ? "for a pattern, use --glob " + ShellWord.of(key)
                : "for a prefix, add --prefix");
  }

  boolean hasRangeEnd() {
    return keys.hasRangeEnd();
  }

  private boolean namesKeys() {
    return keys.range().isPresent() || !globs.isEmpty() || namespace != null;
  }

  /// Returns whether the options select less than every change.
  boolean isRestricted() {
    return namesKeys() || author != null;
  }

  /// Returns the key of the selected Kubernetes namespace.
  Optional<ByteString> namespaceKey() {
    if (namespace != null && !NAMESPACE_NAME.matcher(namespace).matches()) {
      throw CommandException.badArguments("--namespace is not the name of a Kubernetes namespace");
    }
    return Optional.ofNullable(namespace)
        .map(name -> ByteString.copyFromUtf8("/registry/namespaces/" + name));
  }

  /// Selects all keys unless the options name some.
  KeySelector selector() {
    if ("".equals(author)) { // an unset shell variable must not select everyone's changes
      throw CommandException.badArguments("--author must not be empty");
    }
    KeySelector.Builder selector =
        KeySelector.newBuilder()
            .addAllGlobs(globs)
            .setAuthor(Objects.requireNonNullElse(author, ""))
            .setOnlyDeleted(onlyDeleted);
    if (!namesKeys()) {
      selector.addPrefixes(ByteString.EMPTY);
    }
    keys.addTo(selector);
    if (namespaceKey().isPresent()) {
      selector.addNamespaces(Objects.requireNonNull(namespace));
    }
    return selector.build();
  }

  /// Describes the changes for use in a sentence. It always says whose they are, because `--user`
  /// is easily mistaken for `--author`.
  String describe() {
    return author().map(name -> name + "'s").orElse("all users'") + " changes to " + describeKeys();
  }

  /// Returns the author's name, escaped for printing.
  Optional<String> author() {
    return Optional.ofNullable(author).map(Escaping::text);
  }

  /// Describes the keys for use in a sentence.
  String describeKeys() {
    List<String> names = new ArrayList<>();
    keys.describe().ifPresent(names::add);
    globs.forEach(glob -> names.add(Escaping.key(glob)));
    Optional.ofNullable(namespace).ifPresent(name -> names.add("the namespace " + name));
    boolean isAll = !namesKeys() || keys.selectsAll();
    return (onlyDeleted ? "the deleted keys of " : "")
        + (isAll ? "the whole store" : String.join(", ", names));
  }

  /// Returns the arguments that select the same keys, whoever has changed them and how. They must
  /// end the command line.
  List<String> keyArguments() {
    List<String> words = new ArrayList<>();
    globs.forEach(glob -> words.addAll(List.of("--glob", SurrogateEscape.decode(glob))));
    Optional.ofNullable(namespace).ifPresent(name -> words.addAll(List.of("--namespace", name)));
    words.addAll(keys.arguments());
    return words;
  }

  /// Returns the arguments that make the same selection. They must end the command line.
  List<String> arguments() {
    List<String> words = new ArrayList<>();
    Optional.ofNullable(author).ifPresent(name -> words.addAll(List.of("--author", name)));
    if (onlyDeleted) {
      words.add("--only-deleted");
    }
    words.addAll(keyArguments());
    return words;
  }
}
