package io.kvorum.server.config;

import static io.kvorum.server.config.Comparison.BY_PRESENCE;
import static io.kvorum.server.config.Comparison.BY_VALUE;
import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.COUNT;
import static io.kvorum.server.config.SettingType.LIST;
import static io.kvorum.server.config.SettingType.PATH;
import static io.kvorum.server.config.SettingType.TEXT;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// etcd's settings for TLS, and for the web pages that may call a member.
public final class SecuritySettings {
  static final SettingRows ROWS = new SettingRows(Section.SECURITY);

  public static final Setting<Optional<Path>> CERT_FILE =
      ROWS.add(
          "cert-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the server certificate for client connections.");
  public static final Setting<Optional<Path>> KEY_FILE =
      ROWS.add("key-file", PATH, "", NOT_COMPARED, "Path to the private key for `--cert-file`.");
  public static final Setting<Optional<Path>> CLIENT_CERT_FILE =
      ROWS.add(
          "client-cert-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to a separate certificate to use when the member acts as a client.");
  public static final Setting<Optional<Path>> CLIENT_KEY_FILE =
      ROWS.add(
          "client-key-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the private key for `--client-cert-file`.");
  public static final Setting<Boolean> CLIENT_CERT_AUTH =
      ROWS.add("client-cert-auth", BOOL, "false", BY_VALUE, "Require client certificates.");
  public static final Setting<Optional<Path>> TRUSTED_CA_FILE =
      ROWS.add(
          "trusted-ca-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the CA bundle for verifying client certificates.");
  public static final Setting<Optional<Path>> CLIENT_CRL_FILE =
      ROWS.add(
          "client-crl-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the revocation list for client certificates.");
  public static final Setting<List<String>> CLIENT_CERT_ALLOWED_HOSTNAME =
      ROWS.add(
          "client-cert-allowed-hostname",
          LIST,
          "",
          BY_VALUE,
          "Allowed host names for client certificates.");
  public static final Setting<Boolean> AUTO_TLS =
      ROWS.add(
          "auto-tls",
          BOOL,
          "false",
          BY_VALUE,
          "Generate a self-signed certificate for client connections.");
  public static final Setting<Optional<Path>> PEER_CERT_FILE =
      ROWS.add(
          "peer-cert-file", PATH, "", BY_PRESENCE, "Path to the certificate for peer connections.");
  public static final Setting<Optional<Path>> PEER_KEY_FILE =
      ROWS.add(
          "peer-key-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the private key for `--peer-cert-file`.");
  public static final Setting<Optional<Path>> PEER_CLIENT_CERT_FILE =
      ROWS.add(
          "peer-client-cert-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to a separate certificate for outbound peer connections.");
  public static final Setting<Optional<Path>> PEER_CLIENT_KEY_FILE =
      ROWS.add(
          "peer-client-key-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the private key for `--peer-client-cert-file`.");
  public static final Setting<Boolean> PEER_CLIENT_CERT_AUTH =
      ROWS.add(
          "peer-client-cert-auth",
          BOOL,
          "false",
          BY_VALUE,
          "Require client certificates from peers.");
  public static final Setting<Optional<Path>> PEER_TRUSTED_CA_FILE =
      ROWS.add(
          "peer-trusted-ca-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the CA bundle for verifying peer certificates.");
  public static final Setting<Optional<Path>> PEER_CRL_FILE =
      ROWS.add(
          "peer-crl-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the revocation list for peer certificates.");
  public static final Setting<List<String>> PEER_CERT_ALLOWED_CN =
      ROWS.add(
          "peer-cert-allowed-cn",
          LIST,
          "",
          BY_PRESENCE,
          "Allowed common names for peer certificates.");
  public static final Setting<List<String>> PEER_CERT_ALLOWED_HOSTNAME =
      ROWS.add(
          "peer-cert-allowed-hostname",
          LIST,
          "",
          BY_PRESENCE,
          "Allowed host names for peer certificates.");
  public static final Setting<Boolean> PEER_SKIP_CLIENT_SAN_VERIFICATION =
      ROWS.add(
          "peer-skip-client-san-verification",
          BOOL,
          "false",
          BY_VALUE,
          "Skip verifying a peer's address against the SANs in its certificate.");
  public static final Setting<Boolean> PEER_AUTO_TLS =
      ROWS.add(
          "peer-auto-tls",
          BOOL,
          "false",
          BY_VALUE,
          "Generate a self-signed certificate for peer connections.");
  public static final Setting<Integer> SELF_SIGNED_CERT_VALIDITY =
      ROWS.add(
          "self-signed-cert-validity",
          COUNT,
          "1",
          NOT_COMPARED,
          "Validity of generated certificates, in years.");
  public static final Setting<List<String>> CIPHER_SUITES =
      ROWS.add(
          "cipher-suites",
          LIST.map(CipherSuites::validate),
          "",
          BY_VALUE,
          "Allowed TLS 1.2 cipher suites. Defaults to all secure suites.");
  public static final Setting<String> TLS_MIN_VERSION =
      ROWS.add(
          "tls-min-version",
          TEXT,
          "TLS1.2",
          BY_VALUE,
          "Minimum TLS version: `TLS1.2` or `TLS1.3`.");
  public static final Setting<String> TLS_MAX_VERSION =
      ROWS.add("tls-max-version", TEXT, "", NOT_COMPARED, "Maximum TLS version.");
  public static final Setting<List<String>> CORS =
      ROWS.add(
          "cors",
          LIST,
          "",
          BY_VALUE,
          "Origins whose web pages may call this member, besides its own. `*` allows all.");
  public static final Setting<List<String>> HOST_WHITELIST =
      ROWS.add(
          "host-whitelist",
          LIST,
          "",
          Comparison.by((setting, values) ->
              SettingDescriptions.ofAllowedHosts(values.get(SecuritySettings.HOST_WHITELIST))),
          "Allowed host names for plaintext HTTP requests. `*` allows all. If unset, only web"
              + " pages are restricted, to `localhost`, IP addresses and advertised hosts.");

  private SecuritySettings() {}

  static boolean hasPeerTls(SettingValues values) {
    return values.get(PEER_CERT_FILE).isPresent() || values.get(PEER_AUTO_TLS);
  }

  static boolean hasClientTls(SettingValues values) {
    return values.get(CERT_FILE).isPresent() || values.get(AUTO_TLS);
  }
}
