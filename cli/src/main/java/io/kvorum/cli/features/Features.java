package io.kvorum.cli.features;

import io.kvorum.admin.AdminFeature;
import io.kvorum.adoption.AdoptionFeature;
import io.kvorum.archive.ArchiveFeature;
import io.kvorum.archive.provider.FullArchiveProvider;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.member.config.SettingTable;
import io.kvorum.server.member.config.Settings;
import io.kvorum.standby.StandbyFeature;
import java.util.List;

/// The features of the `kvorum` program.
public final class Features {
  public static final List<Feature> ALL =
      List.of(
          new AdoptionFeature(),
          new StandbyFeature(),
          new ArchiveFeature(new FullArchiveProvider()),
          new AdminFeature());

  /// All flags of `kvorum server`.
  public static final SettingTable SETTINGS =
      Settings.table().with(ALL.stream().flatMap(feature -> feature.settings().stream()).toList());

  private Features() {}
}
