package io.kvorum.server.config;

import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.proto.storage.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/// Writes and reads the entries that a member publishes about its settings (decision 31). These are
/// some of them:
///
/// ```
/// archive-keep                    100    the description of each compared setting
/// archive-base-interval           0s
/// default archive-base-interval   0s     a mark for each one that is at its default
/// needed feature-level            2      unless the initial level suffices
/// ```
///
/// Releases up to 2ca6b171f publish no marks. They take every entry for a setting, and compare it
/// among the members that have it, so they see no difference in the entries that they do not know.
/// But they would see one between their own default and a changed one. A member therefore [repeats
/// their default][#adaptTo] in the setting's entry, and its true description is then the one in the
/// mark.
public final class SettingEntries {
  private static final String MARK_PREFIX = "default ";

  /// The defaults on which the releases without marks differ. Later releases say which values are
  /// their defaults, so a default that changes again only needs those releases' value here.
  private static final Map<String, Set<String>> UNMARKED_DEFAULTS =
      Map.of("archive-base-interval", Set.of("1h0m0s", "0s"));

  /// What a member has published about one setting.
  ///
  /// @param isDefault whether the value is known to be the default of the member's release
  public record Value(String name, String description, boolean isDefault) {}

  private SettingEntries() {}

  /// Returns a member's entries, by name. A setting is at its default if it has the default's
  /// description, whether or not it was given. The values must have been validated.
  public static NavigableMap<String, String> of(SettingValues values, int neededFeatureLevel) {
    NavigableMap<String, String> entries = values.describeCompared();
    new SettingValues(values.table())
        .describeCompared()
        .forEach((name, description) -> {
          if (description.equals(entries.get(name))) {
            entries.put(MARK_PREFIX + name, description);
          }
        });
    if (neededFeatureLevel > FeatureLevel.INITIAL) {
      entries.put(FeatureLevel.NEEDED, Integer.toString(neededFeatureLevel));
    }
    return entries;
  }

  /// Returns the entries to publish among these members. If a setting is at its default both here
  /// and on a member without marks, it gets that member's description.
  public static NavigableMap<String, String> adaptTo(
      List<Member> members, NavigableMap<String, String> entries) {
    NavigableMap<String, String> adapted = new TreeMap<>(entries);
    members.stream()
        .filter(member -> !hasMarks(member))
        .flatMap(member -> read(member).stream())
        .filter(theirs -> theirs.isDefault() && entries.containsKey(MARK_PREFIX + theirs.name()))
        .forEach(theirs -> adapted.put(theirs.name(), theirs.description()));
    return adapted;
  }

  /// Returns the settings that a member of any release has published.
  public static List<Value> read(Member member) {
    NavigableMap<String, String> entries = new TreeMap<>();
    member.getSettingsList().forEach(entry -> entries.put(entry.getName(), entry.getValue()));
    Map<String, Set<String>> knownDefaults = hasMarks(member) ? Map.of() : UNMARKED_DEFAULTS;
    List<Value> values = new ArrayList<>();
    entries.forEach((name, description) -> {
      String mark = entries.get(MARK_PREFIX + name);
      if (mark != null) {
        values.add(new Value(name, mark, /* isDefault= */ true));
      } else if (!name.contains(" ")) { // no setting's name has a space
        boolean isDefault = knownDefaults.getOrDefault(name, Set.of()).contains(description);
        values.add(new Value(name, description, isDefault));
      }
    });
    return values;
  }

  private static boolean hasMarks(Member member) {
    return member.getSettingsList().stream().anyMatch(it -> it.getName().startsWith(MARK_PREFIX));
  }
}
