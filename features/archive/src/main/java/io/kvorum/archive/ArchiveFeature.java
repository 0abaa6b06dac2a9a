package io.kvorum.archive;

import static io.kvorum.server.config.Comparison.BY_VALUE;
import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.COUNT;
import static io.kvorum.server.config.SettingType.DURATION;
import static io.kvorum.server.config.SettingType.LIST;
import static io.kvorum.server.config.SettingType.TEXT;

import io.kvorum.common.ErrorMessages;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.server.config.Comparison;
import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.Settings;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.feature.MemberExtension;
import io.kvorum.server.feature.ServerExtension;
import io.kvorum.server.health.DiagnosticCheck;
import io.kvorum.server.member.bootstrap.BootstrapGuard;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Backs a cluster up continuously. This class declares the `--archive*` flags, and gives each
/// member an [ArchiveExtension].
///
/// It also keeps an empty data directory from bootstrapping a new cluster while the archive has
/// backups. That usually means that the cluster's volumes were lost, and should be restored
/// instead.
///
/// @param provider determines the kinds of `--archive` that are supported
public record ArchiveFeature(ArchiveProvider provider) implements Feature {
  // The first two flags are treated as secrets, because an operator could put credentials in the
  // URL, or give a private key as a recipient, by mistake.
  static final Setting<String> ARCHIVE =
      Settings.forFeature(
          "archive",
          TEXT.secret(),
          "",
          Comparison.by((setting, values) -> describeLocation(values)),
          "Directory or `s3://bucket/prefix` to back up to continuously.");
  static final Setting<List<String>> ARCHIVE_RECIPIENTS =
      Settings.forFeature(
          "archive-recipients",
          LIST.secret(),
          "",
          Comparison.by((setting, values) -> describeRecipients(values)),
          "Public age keys to encrypt the archive to.");
  private static final Setting<Duration> ARCHIVE_INTERVAL =
      Settings.forFeature(
          "archive-interval",
          DURATION.nonNegative(),
          "1s",
          BY_VALUE,
          "Interval between uploads of changes. 0 archives only base backups.");
  private static final Setting<Duration> ARCHIVE_BASE_INTERVAL =
      Settings.forFeature(
          "archive-base-interval",
          DURATION.nonNegative(),
          "0s",
          BY_VALUE,
          "Interval between base backups. 0 chooses from an hour to a day, by how much has"
              + " changed.");
  private static final Setting<Integer> ARCHIVE_KEEP =
      Settings.forFeature(
          "archive-keep",
          COUNT.positive(),
          "24",
          BY_VALUE,
          "Number of base backups to retain, with the changes since the oldest. With"
              + " `--archive-base-interval` 0, the number of hours.");
  private static final Setting<Duration> ARCHIVE_MIN_AGE =
      Settings.forFeature(
          "archive-min-age",
          DURATION.nonNegative(),
          "6h0m0s",
          BY_VALUE,
          "Time for which a base backup must have existed before the objects that precede it are"
              + " deleted.");
  private static final Setting<Boolean> FORCE_BOOTSTRAP =
      Settings.forFeature(
          "force-bootstrap",
          BOOL,
          "false",
          NOT_COMPARED,
          "Let an empty data directory form a cluster although `--archive` has backups.");

  /// Returns the form of `--archive` that the members publish and compare. All directories compare
  /// as equal, because each member writes its own copy, and can keep it anywhere.
  private static String describeLocation(SettingValues values) {
    String location = values.get(ARCHIVE);
    if (location.contains("://")) {
      return Comparison.withoutCredentials(location).replaceFirst("/$", "");
    }
    return location.isEmpty() ? "" : "a directory";
  }

  /// Returns the form of `--archive-recipients` that the members publish and compare, which is a
  /// hash of the keys. Without `--archive`, it is empty: the recipients then have no effect, and
  /// nothing has validated that they are public keys.
  private static String describeRecipients(SettingValues values) {
    List<String> recipients = values.get(ARCHIVE_RECIPIENTS);
    return values.get(ARCHIVE).isEmpty() || recipients.isEmpty()
        ? ""
        : "the keys " + Encryption.keyIdOf(recipients);
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of(
        ARCHIVE,
        ARCHIVE_RECIPIENTS,
        ARCHIVE_INTERVAL,
        ARCHIVE_BASE_INTERVAL,
        ARCHIVE_KEEP,
        ARCHIVE_MIN_AGE,
        FORCE_BOOTSTRAP);
  }

  @Override
  public List<DiagnosticCheck> diagnosticChecks() {
    return List.of(BackupCheck::diagnose);
  }

  @Override
  public ServerExtension configure(SettingValues settings) {
    Optional<Archiver.Config> archive =
        settings.get(ARCHIVE).isEmpty() ? Optional.empty() : Optional.of(resolve(settings));
    boolean guardsBootstrap = archive.isPresent() && !settings.get(FORCE_BOOTSTRAP);
    return new ServerExtension() {
      @Override
      public List<BootstrapGuard.Probe> bootstrapProbes() {
        return guardsBootstrap
            ? List.of(() -> findBackups(archive.orElseThrow().store()))
            : List.of();
      }

      @Override
      public int neededFeatureLevel() {
        return archive.flatMap(Archiver.Config::compression).isPresent()
            ? FeatureLevel.COMPRESSED_BASES
            : FeatureLevel.INITIAL;
      }

      @Override
      public MemberExtension attach(MemberContext member) {
        return new ArchiveExtension(member, archive);
      }
    };
  }

  private Archiver.Config resolve(SettingValues settings) {
    try {
      return new Archiver.Config(
          provider.open(settings.get(ARCHIVE)),
          provider.compression(),
          Optional.of(settings.get(ARCHIVE_RECIPIENTS))
              .filter(keys -> !keys.isEmpty())
              .map(provider::encryptTo),
          settings.get(ARCHIVE_INTERVAL),
          schedule(settings),
          new Retention(settings.get(ARCHIVE_KEEP), settings.get(ARCHIVE_MIN_AGE)));
    } catch (IllegalArgumentException e) {
      throw new ConfigException("invalid --archive or --archive-recipients: " + e.getMessage());
    }
  }

  /// Without segments, a restore loses everything since the last base, so none is left out.
  private static BaseSchedule schedule(SettingValues settings) {
    if (settings.get(ARCHIVE_BASE_INTERVAL).isPositive()) {
      return BaseSchedule.every(settings.get(ARCHIVE_BASE_INTERVAL));
    }
    return settings.get(ARCHIVE_INTERVAL).isPositive()
        ? BaseSchedule.BY_CHANGE
        : BaseSchedule.every(BaseSchedule.BY_CHANGE.minInterval());
  }

  private static Optional<BootstrapGuard.Evidence> findBackups(ObjectStore store)
      throws IOException {
    String override = "start once with --force-bootstrap";
    try {
      return Timeline.anyExists(store)
          ? Optional.of(new BootstrapGuard.Evidence("the backups in " + store, override))
          : Optional.empty();
    } catch (IOException e) {
      throw new IOException(
          "the archive cannot tell whether the cluster has been formed before: %s; correct that, and start again. Only if the cluster has never had data, you can instead %s"
              .formatted(ErrorMessages.of(e), override),
          e);
    }
  }
}
