package io.kvorum.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.SettingEntries;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.health.SettingsComparison;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Compares the settings of members that run different releases.
class MixedReleasesTest {
  private static final String BASE_INTERVAL = "archive-base-interval";

  /// @param releasedDefault the default of `--archive-base-interval` in 9183dd1e or in 2ca6b171f
  @ParameterizedTest
  @CsvSource({"1h0m0s", "0s"})
  void anyFlagsOnEachMember_upgradedAndRolledBack_allReleasesReportOnlyTheDifferencesInFlags(
      String releasedDefault) {
    var random = new SplittableRandom(Long.getLong("kvorum.seed", 1));
    for (int round = 0; round < 40; round++) {
      List<Map<String, String>> flags = new ArrayList<>();
      List<Member> members = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        flags.add(i > 0 && random.nextInt(3) > 0 ? flags.getFirst() : anyFlags(random));
        members.add(released(flags.get(i), releasedDefault));
      }
      List<String> expected =
          differingEntries(members.stream().map(MixedReleasesTest::entriesOf).toList());

      // The second member is rolled back once.
      for (int i : List.of(1, 0, -1, 2, 1)) {
        members.set(
            Math.abs(i),
            i < 0 ? released(flags.get(-i), releasedDefault) : current(flags.get(i), members));

        assertThat(differences(members)).as("%s", flags).isEqualTo(expected);
        assertThat(differingEntries(members.stream().map(MixedReleasesTest::entriesOf).toList()))
            .as("what a released build reports for %s", flags)
            .isEqualTo(expected);
      }
    }
  }

  private static Map<String, String> anyFlags(SplittableRandom random) {
    Map<String, String> flags = new TreeMap<>();
    for (String name : List.of(BASE_INTERVAL, "archive-min-age", "undo-window")) {
      if (random.nextInt(3) == 0) {
        flags.put(name, random.nextInt(2, 4) + "h");
      }
    }
    return flags;
  }

  @Test
  void formerDefaultIsSetOnOneMember_bothUpgraded_isADifference() {
    List<Member> before = List.of(released(Map.of(), "1h0m0s"));
    List<Member> members =
        List.of(current(Map.of(BASE_INTERVAL, "1h"), before), current(Map.of(), before));

    assertThat(differences(members)).containsExactly(BASE_INTERVAL);
  }

  @Test
  void memberJoinsAnOlderRelease_hasNotAdaptedItsDefault_isNoDifference() {
    assertThat(differences(List.of(released(Map.of(), "1h0m0s"), current(Map.of(), List.of()))))
        .isEmpty();
  }

  @Test
  void laterReleaseChangesEveryDefaultAndNeedsAnotherLevel_isNoDifference() {
    Member current = current(Map.of(), List.of());
    NavigableMap<String, String> later = entriesOf(current);
    later.replaceAll((_, value) -> value + "0");

    assertThat(differences(List.of(current, member(later)))).isEmpty();
  }

  private static List<String> differences(List<Member> members) {
    return new SettingsComparison(members)
        .differences().stream().map(SettingsComparison.Difference::setting).toList();
  }

  /// The comparison of the released builds.
  private static List<String> differingEntries(List<NavigableMap<String, String>> members) {
    var names = new TreeSet<String>();
    members.forEach(entries -> names.addAll(entries.keySet()));
    names.removeIf(name ->
        members.stream()
                .filter(entries -> entries.containsKey(name))
                .map(entries -> entries.get(name))
                .distinct()
                .count()
            == 1);
    return List.copyOf(names);
  }

  private static Member released(Map<String, String> flags, String defaultBaseInterval) {
    NavigableMap<String, String> entries = values(flags).describeCompared();
    if (!flags.containsKey(BASE_INTERVAL)) {
      entries.put(BASE_INTERVAL, defaultBaseInterval);
    }
    return member(entries);
  }

  private static Member current(Map<String, String> flags, List<Member> cluster) {
    return member(
        SettingEntries.adaptTo(
            cluster, SettingEntries.of(values(flags), FeatureLevel.COMPRESSED_BASES)));
  }

  private static SettingValues values(Map<String, String> flags) {
    var values = new SettingValues(ProgramSettings.TABLE);
    flags.forEach(values::set);
    return values;
  }

  private static Member member(Map<String, String> entries) {
    Member.Builder member = Member.newBuilder();
    entries.forEach((name, value) -> member.addSettingsBuilder().setName(name).setValue(value));
    return member.build();
  }

  private static NavigableMap<String, String> entriesOf(Member member) {
    NavigableMap<String, String> entries = new TreeMap<>();
    member.getSettingsList().forEach(entry -> entries.put(entry.getName(), entry.getValue()));
    return entries;
  }
}
