package io.kvorum.admin.doctor;

import static io.kvorum.server.health.ClusterReport.name;
import static io.kvorum.server.health.Phrases.duration;
import static io.kvorum.server.health.Phrases.list;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.peer.HealthReport.Certificates;
import io.kvorum.replica.proto.peer.HealthReport.Listener;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/// Checks the certificates, and that the network cannot reach the cluster without TLS and auth.
final class SecurityChecks {
  /// A certificate that expires within this time is reported. The bundled Prometheus alert has the
  /// same threshold.
  private static final Duration EXPIRY_WARNING = Duration.ofDays(14);

  private static final String ENABLE_AUTH =
      "run `kvorum ctl user add root` and `kvorum ctl auth enable`. From then on, commands"
          + " such as `kvorum ctl doctor` need `--user root`";

  private SecurityChecks() {}

  static Findings certificates(ClusterReport cluster) {
    Findings findings = new Findings("certificates");
    for (HealthReport report : cluster.reports()) {
      report.getCertificatesList().forEach(it -> checkCertificates(name(report), it, findings));
    }
    cluster.reports().stream()
        .flatMap(report -> report.getCertificatesList().stream())
        .mapToLong(Certificates::getRemainingMillis)
        .min()
        .ifPresent(millis ->
            findings.addOkIfEmpty("The first certificate expires in " + duration(millis) + "."));
    return findings;
  }

  private static void checkCertificates(String member, Certificates files, Findings findings) {
    String subject = "The %s certificate of %s".formatted(files.getEndpoint(), member);
    String flags =
        files.getEndpoint().equals("peer")
            ? "--peer-cert-file and --peer-key-file"
            : "--cert-file and --key-file";
    String renewal = "Overwrite the files in " + flags + ". The member reloads them by itself.";
    long remainingMillis = files.getRemainingMillis();
    if (remainingMillis <= 0) {
      findings.add(
          Severity.CRITICAL,
          "%s expired %s ago, so new connections that verify it fail."
              .formatted(subject, duration(-remainingMillis)),
          renewal);
    } else if (remainingMillis < EXPIRY_WARNING.toMillis()) {
      findings.add(
          Severity.WARNING, subject + " expires in " + duration(remainingMillis) + ".", renewal);
    }
    if (files.getFilesInvalid()) {
      findings.add(
          Severity.WARNING,
          subject + " cannot be reloaded. The member keeps the previous one, but cannot restart.",
          "Look for `failed to reload certificates` in its log, and correct the files.");
    }
  }

  static Findings tls(ClusterReport cluster) {
    Findings findings = new Findings("tls");
    List<String> clients = find(cluster, it -> it.getExposed() && !it.getTls() && !it.getPeer());
    if (!clients.isEmpty()) {
      findings.add(
          Severity.WARNING,
          "Client traffic crosses the network unencrypted, to " + list(clients) + ".",
          "Use https in --listen-client-urls and --advertise-client-urls, with --cert-file and"
              + " --key-file.");
    }
    List<String> peers = find(cluster, it -> it.getExposed() && !it.getTls() && it.getPeer());
    if (!peers.isEmpty()) {
      findings.add(
          Severity.WARNING,
          "Peer traffic crosses the network unencrypted and unauthenticated, to "
              + list(peers)
              + ".",
          "Use https in --listen-peer-urls and in `kvorum ctl member update`, with --peer-cert-file,"
              + " --peer-key-file, --peer-trusted-ca-file, and --peer-client-cert-auth.");
    }
    List<String> openPeers =
        find(cluster, it -> it.getExposed() && it.getTls() && !it.getMutualTls() && it.getPeer());
    if (!openPeers.isEmpty()) {
      findings.add(
          Severity.WARNING,
          "Peer traffic is encrypted but unauthenticated, so anyone who can reach %s can pose as a member."
              .formatted(list(openPeers)),
          "Issue peer certificates from your own CA, and set --peer-trusted-ca-file and"
              + " --peer-client-cert-auth.");
    }
    if (find(cluster, it -> it.getExposed() || it.getTls()).isEmpty()) {
      findings.add(
          Severity.INFO,
          "TLS is off, but the members accept only local connections.",
          "Before listening on a network address, set --cert-file, --key-file, --peer-cert-file,"
              + " --peer-key-file, and --peer-trusted-ca-file, and use https in the listen and"
              + " advertise URLs, which `kvorum cluster` does by itself. Clients then need https"
              + " endpoints and --cacert. An existing cluster changes its peer URLs with"
              + " `kvorum ctl member update`; follow \"Enable TLS on a running cluster\" in the TLS guide.");
    }
    findings.addOkIfEmpty("All client and peer traffic that crosses the network uses TLS.");
    return findings;
  }

  static Findings auth(ClusterReport cluster) {
    Findings findings = new Findings("auth");
    List<String> open = find(cluster, it -> it.getExposed() && !it.getMutualTls() && !it.getPeer());
    if (cluster.mostRecent().filter(HealthReport::getAuthEnabled).isPresent()) {
      findings.addOkIfEmpty("Authentication is enabled.");
    } else if (!open.isEmpty()) {
      findings.add(
          Severity.WARNING,
          "Authentication is off, so anyone who can reach %s can read and change every key."
              .formatted(list(open)),
          "Require client certificates with --client-cert-auth, or " + ENABLE_AUTH + ".");
    } else {
      List<String> local = find(cluster, it -> !it.getMutualTls() && !it.getPeer());
      boolean hasCertificates = !find(cluster, it -> it.getMutualTls() && !it.getPeer()).isEmpty();
      String clients =
          hasCertificates ? "any client with a trusted certificate" : "any local process";
      if (hasCertificates && !local.isEmpty()) {
        clients += ", and any local process at " + list(local) + ",";
      }
      findings.add(
          Severity.INFO,
          "Authentication is off, so " + clients + " can read and change every key.",
          "To restrict access by user, " + ENABLE_AUTH + ".");
    }
    return findings;
  }

  /// Describes each matching listener as `n1 (http://0.0.0.0:2379)`.
  private static List<String> find(ClusterReport cluster, Predicate<Listener> condition) {
    return cluster.reports().stream()
        .flatMap(report ->
            report.getListenersList().stream()
                .filter(condition)
                .map(listener -> name(report) + " (" + listener.getUrl() + ")"))
        .toList();
  }
}
