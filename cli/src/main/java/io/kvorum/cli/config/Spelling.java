package io.kvorum.cli.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Decides whether an unknown name is a misspelling of a known one.
///
/// A match can stop the start, so this is much stricter than [io.kvorum.cli.output.Suggestions],
/// which would take `ETCD_BASE_DIR` for `ETCD_DATA_DIR`. Case and punctuation do not count. Beyond
/// that, a name can have one typo, and a long one two.
final class Spelling {
  private static final int LETTERS_PER_ADDITIONAL_TYPO = 20;

  private record Known(String name, String letters) {}

  private final List<Known> known;

  Spelling(Collection<String> names) {
    known = names.stream().map(name -> new Known(name, letters(name))).toList();
  }

  /// Returns the closest name that `typed` spells or misspells. The first one wins a tie.
  Optional<String> findMeant(String typed) {
    String letters = letters(typed);
    return known.stream()
        .filter(it -> isClose(letters, it.letters()))
        .min(Comparator.comparingInt(it -> countTypos(letters, it.letters())))
        .map(Known::name);
  }

  private static String letters(String name) {
    StringBuilder letters = new StringBuilder();
    for (int i = 0; i < name.length(); i++) {
      if (Character.isLetterOrDigit(name.charAt(i))) {
        letters.append(Character.toLowerCase(name.charAt(i)));
      }
    }
    return letters.toString();
  }

  private static boolean isClose(String typed, String name) {
    int maxTypos = 1 + name.length() / LETTERS_PER_ADDITIONAL_TYPO;
    return Math.abs(typed.length() - name.length()) <= maxTypos
        && countTypos(typed, name) <= maxTypos;
  }

  /// Returns the optimal string alignment distance. A typo adds, omits, or replaces a letter, or
  /// swaps two neighbors.
  private static int countTypos(String a, String b) {
    int[][] typos = new int[a.length() + 1][b.length() + 1]; // between the prefixes of each length
    for (int i = 0; i <= a.length(); i++) {
      for (int j = 0; j <= b.length(); j++) {
        if (i == 0 || j == 0) {
          typos[i][j] = i + j;
          continue;
        }
        int replaced = typos[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        typos[i][j] = Math.min(replaced, Math.min(typos[i - 1][j], typos[i][j - 1]) + 1);
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          typos[i][j] = Math.min(typos[i][j], typos[i - 2][j - 2] + 1);
        }
      }
    }
    return typos[a.length()][b.length()];
  }
}
