package io.kvorum.cli.output;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import com.github.difflib.DiffUtils;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Guesses which command or flag was meant by a misspelled one.
///
/// The similarity of two names is the share of their characters that a diff leaves unchanged. For
/// `histroy` and `history`, a diff deletes one character and inserts one, so it is 12 of 14.
public final class Suggestions {
  /// People rarely get the first letter wrong. Without this, `delete` would suggest `elect` rather
  /// than `del`.
  private static final double SAME_INITIAL_BONUS = 0.1;

  /// With the bonus, this just admits two swapped letters in a name of three, as in `gte`. Much
  /// lower, and names that merely share some letters would be suggested.
  private static final double MIN_SIMILARITY = 0.75;

  private Suggestions() {}

  /// Returns a question such as `Did you mean 'history'?` with the most similar of `names`, or
  /// nothing if none is similar. Case and leading hyphens are ignored.
  public static Optional<String> didYouMean(String typed, Collection<String> names) {
    NavigableMap<Double, List<String>> bySimilarity =
        names.stream()
            // A diff takes quadratic time, and a name less than half as long cannot be similar.
            .filter(name -> typed.length() <= 2 * name.length())
            .collect(groupingBy(name -> similarity(typed, name), TreeMap::new, toList()));
    return Optional.ofNullable(bySimilarity.lastEntry())
        .filter(best -> best.getKey() >= MIN_SIMILARITY)
        .map(best -> best.getValue().stream().collect(joining("' or '", "Did you mean '", "'?")));
  }

  private static double similarity(String typed, String name) {
    List<Integer> source = characters(typed);
    List<Integer> target = characters(name);
    int changed =
        DiffUtils.diff(source, target).getDeltas().stream()
            .mapToInt(delta -> delta.getSource().size() + delta.getTarget().size())
            .sum();
    double unchangedShare = 1 - (double) changed / (source.size() + target.size());
    boolean hasSameInitial = !source.isEmpty() && source.getFirst().equals(target.getFirst());
    return unchangedShare + (hasSameInitial ? SAME_INITIAL_BONUS : 0);
  }

  private static List<Integer> characters(String name) {
    return name.replaceFirst("^-+", "").toLowerCase(Locale.ROOT).chars().boxed().toList();
  }
}
