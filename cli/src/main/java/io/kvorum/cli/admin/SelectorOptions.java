package io.kvorum.cli.admin;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.proto.admin.KeySelector;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options with which `history`, `diff`, `rollback`, and `undo` select keys and changes.
/// `--key` and `--user` are taken by etcdctl's options for TLS and authentication.
final class SelectorOptions {
  private static final Pattern NAMESPACE_NAME = Pattern.compile("[a-z0-9-]{1,63}");

  @Option(
      names = "--exact",
      paramLabel = "<key>",
      description = "Select this key. Can be repeated.")
  private List<ByteString> keys = new ArrayList<>();

  @Option(
      names = "--prefix",
      paramLabel = "<prefix>",
      description = "Select the keys with this prefix. Can be repeated.")
  private List<ByteString> prefixes = new ArrayList<>();

  @Option(
      names = "--glob",
      paramLabel = "<pattern>",
      description = "Select the keys that match, where * also matches slashes. Can be repeated.")
  private List<ByteString> globs = new ArrayList<>();

  @Option(
      names = "--namespace",
      paramLabel = "<name>",
      description = "Select a Kubernetes namespace and its objects.")
  private @Nullable String namespace;

  @Option(
      names = "--author",
      paramLabel = "<name>",
      description = "Select only the changes by this user or certificate.")
  private @Nullable String author;

  @Option(names = "--only-deleted", description = "Select only deletes and deleted keys.")
  private boolean onlyDeleted;

  /// Adds the keys that a command takes as its arguments.
  void addKeys(List<ByteString> arguments) {
    keys.addAll(arguments);
  }

  boolean namesKeys() {
    return !keys.isEmpty() || !prefixes.isEmpty() || !globs.isEmpty() || namespace != null;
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
            .addAllKeys(keys)
            .addAllPrefixes(namesKeys() ? prefixes : List.of(ByteString.EMPTY))
            .addAllGlobs(globs)
            .setAuthor(Objects.requireNonNullElse(author, ""))
            .setOnlyDeleted(onlyDeleted);
    if (namespaceKey().isPresent()) {
      selector.addNamespaces(Objects.requireNonNull(namespace));
    }
    return selector.build();
  }

  /// Describes the keys for use in a sentence.
  String describe() {
    List<String> names = new ArrayList<>();
    Stream.of(keys, prefixes, globs)
        .flatMap(List::stream)
        .forEach(name -> names.add(Escaping.key(name)));
    Optional.ofNullable(namespace).ifPresent(name -> names.add("the namespace " + name));
    boolean isAll = !namesKeys() || prefixes.contains(ByteString.EMPTY);
    return (onlyDeleted ? "the deleted keys of " : "")
        + (author == null ? "" : Escaping.text(author) + "'s changes to ")
        + (isAll ? "the whole store" : String.join(", ", names));
  }

  /// Returns the arguments that select the same keys, whoever has changed them and how.
  List<String> keyArguments() {
    List<String> words = new ArrayList<>();
    keys.forEach(key -> words.addAll(List.of("--exact", SurrogateEscape.decode(key))));
    (namesKeys() ? prefixes : List.of(ByteString.EMPTY))
        .forEach(prefix -> words.addAll(List.of("--prefix", SurrogateEscape.decode(prefix))));
    globs.forEach(glob -> words.addAll(List.of("--glob", SurrogateEscape.decode(glob))));
    Optional.ofNullable(namespace).ifPresent(name -> words.addAll(List.of("--namespace", name)));
    return words;
  }

  /// Returns the arguments that make the same selection.
  List<String> arguments() {
    List<String> words = keyArguments();
    Optional.ofNullable(author).ifPresent(name -> words.addAll(List.of("--author", name)));
    if (onlyDeleted) {
      words.add("--only-deleted");
    }
    return words;
  }
}
