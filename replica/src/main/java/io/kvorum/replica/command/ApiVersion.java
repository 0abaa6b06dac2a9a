package io.kvorum.replica.command;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A version of the API. All patch releases of a minor release have the same one.
public record ApiVersion(int major, int minor) implements Comparable<ApiVersion> {
  private static final Pattern TEXT = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\..*");
  private static final Comparator<ApiVersion> ORDER =
      Comparator.comparingInt(ApiVersion::major).thenComparingInt(ApiVersion::minor);

  /// Parses `major.minor.patch`. Returns nothing for any other text.
  public static Optional<ApiVersion> of(String text) {
    Matcher parts = TEXT.matcher(text);
    return parts.matches()
        ? Optional.of(
            new ApiVersion(Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2))))
        : Optional.empty();
  }

  @Override
  public int compareTo(ApiVersion other) {
    return ORDER.compare(this, other);
  }

  /// Returns `major.minor.0`, the form in which clusters store their version.
  @Override
  public String toString() {
    return major + "." + minor + ".0";
  }
}
