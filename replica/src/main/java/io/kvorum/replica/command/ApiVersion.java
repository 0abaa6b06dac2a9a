package io.kvorum.replica.command;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A `major.minor` API version. Patch releases share the same API version.
public record ApiVersion(int major, int minor) implements Comparable<ApiVersion> {
  private static final Pattern PATTERN = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\..*");
  private static final Comparator<ApiVersion> ORDER =
      Comparator.comparingInt(ApiVersion::major).thenComparingInt(ApiVersion::minor);

  /// Parses `major.minor.patch`. Returns empty if the string is malformed.
  public static Optional<ApiVersion> parse(String version) {
    Matcher matcher = PATTERN.matcher(version);
    return matcher.matches()
        ? Optional.of(
            new ApiVersion(Integer.parseInt(matcher.group(1)), Integer.parseInt(matcher.group(2))))
        : Optional.empty();
  }

  @Override
  public int compareTo(ApiVersion other) {
    return ORDER.compare(this, other);
  }

  /// Returns `major.minor.0`, the format in which the cluster version is stored.
  @Override
  public String toString() {
    return major + "." + minor + ".0";
  }
}
