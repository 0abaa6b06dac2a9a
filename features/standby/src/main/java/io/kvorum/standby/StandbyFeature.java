package io.kvorum.standby;

import static io.kvorum.server.config.Comparison.BY_VALUE;
import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.LIST;
import static io.kvorum.server.config.SettingType.PATH;
import static io.kvorum.server.config.SettingType.TEXT;
import static io.kvorum.server.rpc.AuditPolicy.ALWAYS;
import static io.kvorum.server.rpc.AuditPolicy.IF_DENIED;
import static io.kvorum.server.rpc.MethodAuthPolicy.ANY_USER;
import static io.kvorum.server.rpc.MethodAuthPolicy.ROOT_MUTATION;
import static io.kvorum.server.rpc.RpcTable.Trait.CRITICAL;
import static io.kvorum.server.rpc.RpcTable.Trait.WITHOUT_USERS;

import com.google.protobuf.MessageLite;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.server.audit.AuditDetails;
import io.kvorum.server.config.ConnectionResolver;
import io.kvorum.server.config.MemberConfig.Discovery.ClientConfig;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.Settings;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.feature.ServerExtension;
import io.kvorum.server.health.DiagnosticCheck;
import io.kvorum.server.rpc.RpcTable;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Lets a new cluster follow another one, until it is promoted. This class declares the
/// `--standby-*` flags and the RPCs, and gives each member a [Standby].
///
/// @param limits called once for each member. Tests use it to supply smaller limits
public record StandbyFeature(Supplier<StandbyLimits> limits) implements Feature {
  private static final Setting<List<String>> STANDBY_OF =
      Settings.forFeature(
          "standby-of",
          LIST,
          "",
          NOT_COMPARED,
          "Endpoints of the cluster that a new cluster follows as a standby.");
  private static final Setting<Optional<Path>> STANDBY_CACERT =
      Settings.forFeature(
          "standby-cacert",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the CA bundle for verifying `--standby-of`.");
  private static final Setting<Optional<Path>> STANDBY_CERT =
      Settings.forFeature(
          "standby-cert",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the client certificate for `--standby-of`.");
  private static final Setting<Optional<Path>> STANDBY_KEY =
      Settings.forFeature(
          "standby-key", PATH, "", NOT_COMPARED, "Path to the key of `--standby-cert`.");
  private static final Setting<String> STANDBY_USER =
      Settings.forFeature(
          "standby-user",
          TEXT.secret(),
          "",
          NOT_COMPARED,
          "User with the `root` role on `--standby-of`, as `name` or `name:password`.");
  private static final Setting<String> STANDBY_PASSWORD =
      Settings.forFeature(
          "standby-password", TEXT.secret(), "", NOT_COMPARED, "Password for `--standby-user`.");
  static final Setting<Boolean> STANDBY_AUTO_RESYNC =
      Settings.forFeature(
          "standby-auto-resync",
          BOOL,
          "false",
          BY_VALUE,
          "Let a standby replace its copy if the source has compacted revisions that it lacks. Any"
              + " writes that the source has lost are then lost on the standby too.");

  public StandbyFeature() {
    this(() -> StandbyLimits.DEFAULT);
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of(
        STANDBY_OF,
        STANDBY_CACERT,
        STANDBY_CERT,
        STANDBY_KEY,
        STANDBY_USER,
        STANDBY_PASSWORD,
        STANDBY_AUTO_RESYNC);
  }

  @Override
  public List<RpcTable.Service> rpcs() {
    var standby = new RpcTable.Service("kvorum.v1.Standby", "/kvorum/v1/", StandbyFeature::audit);
    standby.add("Status", "standby", ANY_USER, IF_DENIED, WITHOUT_USERS);
    standby.add("Promote", "promote", ROOT_MUTATION, ALWAYS, CRITICAL);
    return List.of(standby);
  }

  private static AuditDetails audit(MessageLite request) {
    return request instanceof PromoteRequest promote
        ? AuditDetails.NONE.with("action", promote.getAction().name())
        : AuditDetails.NONE;
  }

  @Override
  public List<DiagnosticCheck> diagnosticChecks() {
    return List.of(StandbyCheck::diagnose);
  }

  @Override
  public ServerExtension configure(SettingValues settings) {
    var resolver = new ConnectionResolver(settings);
    var connection =
        new ClientConfig(
            resolver.endpoints(STANDBY_OF),
            SourceCluster.REQUEST_TIMEOUT,
            settings.get(STANDBY_CACERT),
            resolver.keyPair(STANDBY_CERT, STANDBY_KEY),
            /* insecureSkipVerify= */ false,
            resolver.user(STANDBY_USER, STANDBY_PASSWORD));
    Optional<ClientConfig> source = Optional.of(connection).filter(it -> !it.endpoints().isEmpty());
    return member -> new Standby(member, source, limits.get());
  }
}
