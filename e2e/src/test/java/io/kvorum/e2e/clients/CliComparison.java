package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.clients.ExternalProgram.CapturedOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Runs each command twice, with two clients or against two servers, and compares the output.
///
/// Both servers advertise the same URLs, so they have the same IDs. Values that still differ
/// (ports, lease IDs and timings) are masked before the comparison. etcdctl log lines are ignored.
final class CliComparison implements AutoCloseable {
  private static final String SHARED_PEER_URL = "http://127.0.0.1:2380";
  private static final Pattern LOG_LINE = Pattern.compile("(?m)^\\{\"level\":.*\n");
  private static final Pattern DURATION =
      Pattern.compile("\\d+(\\.\\d+)?(ns|\u00c2\u00b5s|ms)|\\d+\\.\\d+s");
  private static final Pattern SECONDS_LEFT =
      Pattern.compile("(?<=remaining\\(|\"ttl\":|\"TTL\" : )\\d+");

  /// etcdctl knows this field from 3.8 on.
  static final Pattern LEADER_ID = Pattern.compile(",\"leader_id\":(\\d+|\"\\p{XDigit}+\")");

  private static final String VARINT = "[\\x80-\\xff]*[\\x00-\\x7f]";

  /// A response header in protobuf output. The groups are its tag and length, unless it is printed
  /// alone, and its fields before `leader_id`.
  private static final Pattern BINARY_HEADER =
      Pattern.compile("(?s)(\n.)?(\\x08V\\x10V(?:\\x18V)?\\x20V)\\x28V".replace("V", VARINT));

  /// The random suffix of a lock key.
  private static final Pattern LOCK_KEY = Pattern.compile("(?<=/)[0-9a-f]{12,16}\\b");

  /// The member list. Its order depends on the IDs, which depend on the second in which each member
  /// was added.
  private static final Pattern MEMBERS = Pattern.compile("(?<=ETCD_INITIAL_CLUSTER=\")[^\"]*");

  /// Server-specific values: measurements, patch versions, and store hashes, which differ because
  /// the storage formats do.
  private static final Pattern SERVER_SPECIFIC =
      Pattern.compile(
          "\\d+(\\.\\d+)? ?(B|kB|MB|%)(?=,| )"
              + "|(?<=3\\.7\\.)\\d+"
              + "|(?<=\"(dbSize|dbSizeInUse|raftIndex|raftAppliedIndex|hash)\":)\\d+"
              + "|(?<=\"(DBSize|DBSizeInUse|RaftIndex|RaftAppliedIndex|Hash)\" : )\\d+");

  /// The column separator in plain and table output.
  private static final String COLUMN_SEPARATOR = "(?:, | +\u00e2\u0094\u0082 +)";

  /// Store hashes and Raft indexes in column output.
  private static final Pattern HASH_COLUMN =
      Pattern.compile(
          "(\\{port}" + COLUMN_SEPARATOR + ")\\d+(?=" + COLUMN_SEPARATOR + "\\d+[^\\d\\n]*\\n)");

  private static final Pattern INDEX_COLUMNS =
      Pattern.compile(
          "((?:true|false)"
              + COLUMN_SEPARATOR
              + "\\d+"
              + COLUMN_SEPARATOR
              + ")\\d+("
              + COLUMN_SEPARATOR
              + ")\\d+");

  private static final Pattern SERVER_ERROR = Pattern.compile("etcdserver: [^)\\n]*");

  private static final String TABLE_BORDER = "\u00e2\u0094\u0080";

  private final Kind kind;
  private final Target reference;
  private final Target candidate;
  private final List<String> differences = new ArrayList<>();

  /// What is compared.
  enum Kind {
    /// `kvorum ctl` against etcdctl, each with its own Kvorum server.
    CLIENTS(ServerKind.KVORUM, CliClient.KVORUM_CTL),
    /// Kvorum against etcd, both queried with etcdctl.
    SERVERS(ServerKind.ETCD, CliClient.ETCDCTL);

    private final ServerKind referenceServer;
    private final CliClient candidateClient;

    Kind(ServerKind referenceServer, CliClient candidateClient) {
      this.referenceServer = referenceServer;
      this.candidateClient = candidateClient;
    }
  }

  CliComparison(Kind kind, Path directory) throws IOException {
    this.kind = kind;
    if (kind != Kind.CLIENTS) {
      OptionalProgram.ETCD.require();
    }
    reference =
        new Target(
            CliClient.ETCDCTL, kind.referenceServer, Files.createDirectory(directory.resolve("a")));
    candidate =
        new Target(
            kind.candidateClient, ServerKind.KVORUM, Files.createDirectory(directory.resolve("b")));
  }

  /// A client, its server, and the IDs specific to that server.
  private static final class Target implements AutoCloseable {
    private final ServerProcess server;
    private final ExternalProgram program;
    private final Map<String, Long> ids = new LinkedHashMap<>();

    Target(CliClient control, ServerKind kind, Path directory) throws IOException {
      ExternalProgram installed = control.locate(directory);
      server =
          ServerProcess.start(
              kind.command(),
              directory,
              "--initial-advertise-peer-urls=" + SHARED_PEER_URL,
              "--initial-cluster=default=" + SHARED_PEER_URL);
      program = installed.with("ETCDCTL_ENDPOINTS", server.endpoint());
    }

    CapturedOutput run(String input, List<String> args) throws IOException, InterruptedException {
      List<String> own = new ArrayList<>();
      for (String arg : args) {
        String replaced = arg.replace("{endpoint}", server.endpoint());
        for (Map.Entry<String, Long> id : ids.entrySet()) {
          replaced = replaced.replace(id.getKey(), "%016x".formatted(id.getValue()));
        }
        own.add(replaced);
      }
      return program.runCapturing(input, own);
    }

    void captureId(String name, String pattern, CapturedOutput streams) {
      Matcher matcher = Pattern.compile(pattern).matcher(streams.output());
      assertThat(matcher.find()).as("%s in %s", pattern, streams).isTrue();
      String hex = matcher.group("hex");
      long id =
          hex == null ? Long.parseLong(matcher.group("decimal")) : Long.parseUnsignedLong(hex, 16);
      ids.put("{" + name + "}", id);
    }

    CapturedOutput maskIds(CapturedOutput streams) {
      return new CapturedOutput(
          streams.status(), maskIds(streams.output()), maskIds(streams.errors()));
    }

    private String maskIds(String text) {
      String same = LOG_LINE.matcher(text).replaceAll("");
      same = LEADER_ID.matcher(same).replaceAll("");
      same = BINARY_HEADER.matcher(same).replaceAll(Target::withoutLeaderId);
      for (Map.Entry<String, Long> id : ids.entrySet()) {
        // Short lease IDs are padded with zeros, short member IDs with spaces.
        same =
            same.replace("%016x".formatted(id.getValue()), id.getKey())
                .replace("%16x".formatted(id.getValue()), id.getKey())
                .replace(Long.toString(id.getValue()), id.getKey());
      }
      same = same.replace(Integer.toString(server.clientPort()), "{port}");
      same = LOCK_KEY.matcher(same).replaceAll("{lease}");
      same = DURATION.matcher(same).replaceAll("{time}");
      same = SECONDS_LEFT.matcher(same).replaceAll("{seconds}");
      same = MEMBERS.matcher(same).replaceAll(members -> sorted(members.group()));
      return same.contains(TABLE_BORDER) && same.contains("{time}") ? normalizeWidths(same) : same;
    }

    private static String withoutLeaderId(MatchResult header) {
      String fields = header.group(2);
      String prefix = header.group(1) == null ? "" : "\n" + Character.toString(fields.length());
      return Matcher.quoteReplacement(prefix + fields);
    }

    private static String sorted(String args) {
      return Stream.of(args.split(",", -1)).sorted().collect(Collectors.joining(","));
    }

    @Override
    public void close() {
      server.close();
    }
  }

  /// Runs a command on both sides, substituting `{endpoint}` and captured IDs in the arguments.
  void compare(String... args) throws IOException, InterruptedException {
    compareWithInput("", args);
  }

  void compareWithInput(String input, String... args) throws IOException, InterruptedException {
    List<String> all = List.of(args);
    compare(all, reference.run(input, all), candidate.run(input, all));
  }

  /// Like [#compareWithInput], but keeps stdin open until the commands exit.
  void compareWithOpenInput(String input, String... args) throws IOException, InterruptedException {
    List<String> all = List.of(args);
    compare(
        all,
        reference.program.runWithOpenInput(input, all),
        candidate.program.runWithOpenInput(input, all));
  }

  /// Like [#compare(String...)], for commands that run until interrupted. They are interrupted
  /// after their first output.
  void compareInterrupted(String... args) throws IOException, InterruptedException {
    List<String> all = List.of(args);
    compare(all, reference.program.runUntilOutput(all), candidate.program.runUntilOutput(all));
  }

  private void compare(
      List<String> args, CapturedOutput referenceOutput, CapturedOutput candidateOutput) {
    CapturedOutput expected = normalize(reference.maskIds(referenceOutput));
    CapturedOutput actual = normalize(candidate.maskIds(candidateOutput));
    if (!actual.equals(expected)) {
      differences.add("%s%n  expected: %s%n  but was:  %s".formatted(args, expected, actual));
    }
  }

  private CapturedOutput normalize(CapturedOutput streams) {
    return switch (kind) {
      case CLIENTS ->
          new CapturedOutput(streams.status(), streams.output(), serverError(streams.errors()));
      case SERVERS ->
          new CapturedOutput(
              streams.status(), maskMeasurements(streams.output()), streams.errors());
    };
  }

  /// The two clients word their own errors differently, but both must pass on the server's.
  private static String serverError(String errors) {
    Matcher matcher = SERVER_ERROR.matcher(errors);
    return matcher.find() ? matcher.group() : "";
  }

  private static String maskMeasurements(String text) {
    String same = SERVER_SPECIFIC.matcher(text).replaceAll("{n}");
    same = HASH_COLUMN.matcher(same).replaceAll("$1{n}");
    same = INDEX_COLUMNS.matcher(same).replaceAll("$1{n}$2{n}");
    return same.contains(TABLE_BORDER) ? normalizeWidths(same) : same;
  }

  /// Normalizes column widths.
  private static String normalizeWidths(String table) {
    return table.replaceAll(" +", " ").replaceAll("(" + TABLE_BORDER + ")+", TABLE_BORDER);
  }

  /// Compares the exit status and the first line of the error. The usage text that follows differs
  /// in `kvorum ctl`.
  void compareFirstLine(String... args) throws IOException, InterruptedException {
    List<String> all = List.of(args);
    compare(all, firstLine(reference.run("", all)), firstLine(candidate.run("", all)));
  }

  private static CapturedOutput firstLine(CapturedOutput streams) {
    return new CapturedOutput(
        streams.status(), "", streams.errors().lines().findFirst().orElse(""));
  }

  /// Like [#compare(String...)], and captures the ID that each side prints as `{name}`.
  ///
  /// @param pattern matches the ID in its `hex` or `decimal` group
  void capture(String name, String pattern, String... args)
      throws IOException, InterruptedException {
    List<String> all = List.of(args);
    CapturedOutput referenceOutput = reference.run("", all);
    CapturedOutput candidateOutput = candidate.run("", all);
    reference.captureId(name, pattern, referenceOutput);
    candidate.captureId(name, pattern, candidateOutput);
    compare(all, referenceOutput, candidateOutput);
  }

  /// Fails if any comparison found a difference.
  void assertSame() {
    assertThat(differences).as(() -> String.join("\n", differences)).isEmpty();
  }

  @Override
  public void close() {
    reference.close();
    candidate.close();
  }
}
