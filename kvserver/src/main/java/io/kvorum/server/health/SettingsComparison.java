package io.kvorum.server.health;

import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingEntries;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Compares the settings that the members published when they last started (decision 31). They are
/// part of the replicated member list, so a member that is down counts like any other.
public record SettingsComparison(List<Member> members) {
  /// A setting on which the members disagree.
  ///
  /// @param membersByValue the names of the members that have each value
  public record Difference(String setting, NavigableMap<String, List<String>> membersByValue) {
    /// Returns a phrase such as `100 on n1 and n2; 24 on n3`.
    public String describeValues() {
      return membersByValue.entrySet().stream()
          .map(it ->
              (it.getKey().isEmpty() ? "unset" : it.getKey())
                  + " on "
                  + Phrases.list(it.getValue().stream().sorted().toList()))
          .collect(Collectors.joining("; "));
    }
  }

  /// Returns the differences in the order of the settings' names. The members agree on a setting if
  /// they all have the same value, or if each has the default of its release. A member does not
  /// count for a setting that it has not published, such as one that its release lacks.
  public List<Difference> differences() {
    Map<String, NavigableMap<String, List<String>>> bySetting = new TreeMap<>();
    Set<String> overridden = new HashSet<>();
    for (Member member : members) {
      for (SettingEntries.Value setting : SettingEntries.read(member)) {
        bySetting
            .computeIfAbsent(setting.name(), name -> new TreeMap<>())
            .computeIfAbsent(setting.description(), value -> new ArrayList<>())
            .add(member.getName());
        if (!setting.isDefault()) {
          overridden.add(setting.name());
        }
      }
    }
    return bySetting.entrySet().stream()
        .filter(it -> it.getValue().size() > 1 && overridden.contains(it.getKey()))
        .map(it -> new Difference(it.getKey(), it.getValue()))
        .toList();
  }

  /// Returns the members whose settings are unknown, because they have never started.
  public List<Member> unpublished() {
    return members.stream().filter(member -> member.getSettingsCount() == 0).toList();
  }

  /// Returns whether any member has published a value for a setting that can be unset.
  public boolean isSetOnAny(Setting<?> setting) {
    return members.stream()
        .flatMap(member -> member.getSettingsList().stream())
        .anyMatch(it -> it.getName().equals(setting.name()) && !it.getValue().isEmpty());
  }
}
