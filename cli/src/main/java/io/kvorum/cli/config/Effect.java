package io.kvorum.cli.config;

import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_ENDPOINTS;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_SRV;
import static io.kvorum.server.config.ClusteringSettings.INITIAL_CLUSTER;
import static io.kvorum.server.config.GeneralSettings.WAL_DIR;
import static io.kvorum.server.config.KvorumSettings.JOIN;
import static io.kvorum.server.config.SecuritySettings.CIPHER_SUITES;
import static io.kvorum.server.config.SecuritySettings.HOST_WHITELIST;
import static io.kvorum.server.config.SecuritySettings.TLS_MIN_VERSION;

import io.kvorum.server.config.AuthSettings;
import io.kvorum.server.config.GeneralSettings;
import io.kvorum.server.config.KvorumSettings;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.Settings;
import io.kvorum.server.config.TlsFlags;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Where some settings keep the data, and how they protect it (decision 33).
///
/// An effect is a set of facts, such as "the data directory is /a" and "clients need a
/// certificate". Facts describe the outcome, so settings that achieve the same thing give the same
/// fact. A protection that is off gives none, which is why asking for less never stops the start.
/// The settings need not be consistent with each other.
final class Effect {
  /// @param aspect what the fact is about, in the words of an error message
  private record Fact(String aspect, String detail, Object value) {}

  private final SettingValues settings;
  private final Set<Fact> facts = new LinkedHashSet<>();

  private Effect(SettingValues settings) {
    this.settings = settings;
    addLocation();
    addOwnFlags();
    add(AuthSettings.BCRYPT_COST);
    add(AuthSettings.AUTH_TOKEN_TTL);
    if (!settings.get(HOST_WHITELIST).contains("*")) {
      add(HOST_WHITELIST);
    }
  }

  /// Returns the effect, with the TLS settings only where a URL uses TLS. Templates leave the
  /// others empty.
  static Effect inForce(SettingValues settings) {
    Effect effect = new Effect(settings);
    TlsFlags.ALL.stream().filter(tls -> tls.isUsed(settings)).forEach(effect::addTls);
    return effect;
  }

  /// Also includes the TLS settings that would stop the start because no URL uses them. A typo must
  /// not let a member start that the right spelling would not.
  static Effect requested(SettingValues settings) {
    Effect effect = new Effect(settings);
    TlsFlags.ALL.stream()
        .filter(tls -> tls.isUsed(settings) || tls.hasTraffic(settings))
        .forEach(effect::addTls);
    return effect;
  }

  /// Names the first aspect of this effect that `other` does not have.
  Optional<String> findMissingFrom(Effect other) {
    return facts.stream().filter(it -> !other.facts.contains(it)).map(Fact::aspect).findFirst();
  }

  private void addLocation() {
    Path data = GeneralSettings.dataDirectory(settings);
    add("the configuration file", "", settings.get(ProgramSettings.CONFIG_FILE));
    add("the data directory", "", data);
    add("the log directory", "", settings.get(WAL_DIR).orElse(data.resolve("member/wal")));
    // A member that does not know of the others forms a store of its own.
    boolean listsOthers =
        Stream.of(settings.get(INITIAL_CLUSTER).split(",", -1))
            .map(member -> member.split("=", 2)[0])
            .anyMatch(name -> !name.isEmpty() && !name.equals(settings.get(GeneralSettings.NAME)));
    // These conflict with a list of members, so templates leave them empty beside one.
    boolean looksForOthers =
        settings.hasDefault(INITIAL_CLUSTER)
            && Stream.of(JOIN, DISCOVERY_SRV, DISCOVERY_ENDPOINTS)
                .anyMatch(it -> !settings.hasDefault(it));
    add("which cluster this member belongs to", "", listsOthers || looksForOthers);
    add(KvorumSettings.BOOTSTRAP_MARKER);
    add(own("standby-of"));
  }

  /// The members compare exactly those of Kvorum's own flags that can delete or expose data.
  private void addOwnFlags() {
    add(KvorumSettings.AUDIT_LOG);
    boolean hasArchive = !settings.hasDefault(own("archive"));
    settings.table().all().stream()
        .filter(it -> Settings.isKvorumSpecific(it) && it.comparison().isCompared())
        .filter(it -> hasArchive || !it.name().startsWith("archive"))
        .filter(it -> !TlsFlags.CLIENTS.restrictions().contains(it))
        .forEach(this::add);
  }

  private void addTls(TlsFlags tls) {
    String aspect = "the TLS of " + tls.users();
    boolean isGenerated = settings.get(tls.autoTls()) && settings.get(tls.certificate()).isEmpty();
    add(aspect, "listener", tls.hasListener(settings));
    add(aspect, "generated certificate", isGenerated);
    add(aspect, "certificate required", tls.requiresCertificate(settings));
    Stream.concat(
            Stream.of(tls.certificate(), tls.key(), tls.trustedCas()), tls.restrictions().stream())
        .forEach(setting -> add(aspect, setting.name(), settings.get(setting)));
    if (tls.isUsed(settings)) {
      add(aspect, "cipher suites", settings.text(CIPHER_SUITES));
      add(aspect, "minimum version", settings.get(TLS_MIN_VERSION).replace("TLS1.2", ""));
    }
  }

  private static Setting<?> own(String name) {
    return ProgramSettings.TABLE.find(name).orElseThrow();
  }

  private void add(Setting<?> setting) {
    add("the effect of --" + setting.name(), "", settings.get(setting));
  }

  private void add(String aspect, String detail, Object value) {
    switch (value) {
      case Optional<?> optional -> optional.ifPresent(it -> add(aspect, detail, it));
      case Path path -> facts.add(new Fact(aspect, detail, path.toAbsolutePath().normalize()));
      default -> {
        if (!List.of(false, "", List.of()).contains(value)) {
          facts.add(new Fact(aspect, detail, value));
        }
      }
    }
  }
}
