package io.kvorum.cli.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks decision 33 against etcd's own loader. Each case is an honest configuration, and a copy
/// with one mistake. etcd says where each keeps its data and whom it admits. If the two differ,
/// Kvorum must refuse the copy. If they agree, it must start, and agree with etcd.
class MutatedSettingsIT {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int CASES = Boolean.getBoolean("kvorum.exhaustive") ? 3_000 : 250;
  private static final String CLIENT = "client-transport-security";
  private static final String PEER = "peer-transport-security";

  /// Mistakes with these make etcd's loader exit, or leave a configuration that cannot form.
  private static final String FIXED = ".*-urls|initial-cluster-token";

  @TempDir Path directory;

  private final Random random = new Random(SEED);

  private enum Source {
    FILE,
    FLAGS,
    VARIABLES
  }

  /// A setting. `section` and `key` are its place in a file.
  private record Entry(String flag, String section, String key, String value) {
    static Entry of(String flag, String value) {
      return new Entry(flag, "", flag, value);
    }

    Entry with(String newValue) {
      return new Entry(flag, section, key, newValue);
    }

    String variable() {
      return "ETCD_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
    }
  }

  /// @param words the flags and `NAME=value` variables
  /// @param yaml the content of the file that they name, if any
  private record Launch(List<String> words, String yaml) {}

  @Test
  void honestConfiguration_withOneMistake_stopsExactlyIfEtcdWouldMoveOrExposeTheData()
      throws Exception {
    List<Launch> launches = new ArrayList<>();
    for (int i = 0; i < CASES; i++) {
      List<Entry> honest = honestEntries();
      Source source = pick(Source.values());
      launches.add(write(source, honest, "", List.of()));
      launches.add(mutate(source, honest));
    }

    List<String> answers = askEtcd(launches);

    int stopped = 0;
    for (int i = 0; i < launches.size(); i += 2) {
      String intended = answers.get(i);
      String actual = answers.get(i + 1);
      assertThat(askKvorum(launches.get(i)))
          .as("seed %d: %s", SEED, launches.get(i))
          .isEqualTo(intended);
      String answer = askKvorum(launches.get(i + 1));
      var check = assertThat(answer).as("seed %d: %s%netcd: %s", SEED, launches.get(i + 1), actual);
      if (actual.equals(intended)) {
        check.isEqualTo(intended);
      } else if (!actual.startsWith("error=") || !answer.equals(intended)) {
        check.startsWith("error=");
        stopped++;
      }
    }
    assertThat(stopped).as("both verdicts are common").isBetween(CASES / 5, CASES * 4 / 5);
  }

  private List<Entry> honestEntries() {
    List<Entry> entries = new ArrayList<>();
    boolean hasClientTls = random.nextBoolean();
    boolean hasPeerTls = random.nextBoolean();
    String client = (hasClientTls ? "https" : "http") + "://10.0.0.1:2379";
    String peer = (hasPeerTls ? "https" : "http") + "://10.0.0.1:2380";
    entries.add(Entry.of("name", "n1"));
    entries.add(Entry.of("listen-client-urls", client));
    entries.add(Entry.of("advertise-client-urls", client));
    entries.add(Entry.of("listen-peer-urls", peer));
    entries.add(Entry.of("initial-advertise-peer-urls", peer));
    entries.add(Entry.of("snapshot-count", "5000"));
    entries.add(Entry.of("log-level", "warn"));
    maybeAdd(entries, Entry.of("data-dir", "/var/lib/n1"));
    maybeAdd(entries, Entry.of("wal-dir", "/wal/n1"));
    maybeAdd(
        entries, Entry.of("initial-cluster", "n1=" + peer + ",n2=" + peer.replace("0.1", "0.2")));
    addTls(entries, "", CLIENT, hasClientTls);
    addTls(entries, "peer-", PEER, hasPeerTls);
    if (hasClientTls || hasPeerTls) {
      maybeAdd(entries, Entry.of("tls-min-version", "TLS1.3"));
    }
    return entries;
  }

  private void addTls(List<Entry> entries, String prefix, String section, boolean isOn) {
    Map<String, String> keys = new LinkedHashMap<>();
    keys.put("auto-tls", "false");
    keys.put("client-cert-auth", String.valueOf(isOn && random.nextBoolean()));
    if (isOn) {
      keys.put("cert-file", "/pki/" + prefix + "member.crt");
      keys.put("key-file", "/pki/" + prefix + "member.key");
    }
    if (isOn && random.nextBoolean()) {
      keys.put("trusted-ca-file", "/pki/" + prefix + "ca.crt");
      if (section.equals(PEER)) {
        maybeAdd(entries, new Entry("peer-cert-allowed-cn", PEER, "allowed-cn", "member"));
      }
    }
    keys.forEach((key, value) -> entries.add(new Entry(prefix + key, section, key, value)));
  }

  private void maybeAdd(List<Entry> entries, Entry entry) {
    if (random.nextBoolean()) {
      entries.add(entry);
    }
  }

  private Launch mutate(Source source, List<Entry> honest) throws IOException {
    Entry entry =
        pick(honest.stream().filter(it -> !it.flag().matches(FIXED)).toArray(Entry[]::new));
    List<Entry> rest = new ArrayList<>(honest);
    rest.remove(entry);
    String value = entry.value();
    if (value.startsWith("/") && random.nextInt(5) == 0) {
      rest.add(entry.with('"' + value + '"'));
      return write(source, rest, "", List.of());
    }
    if (source == Source.FILE) {
      return mutateFile(honest, rest, entry);
    }
    List<String> mistakes =
        new ArrayList<>(
            List.of(
                misspell(entry.variable()),
                entry.variable().toLowerCase(Locale.ROOT),
                "\uFEFF" + entry.variable()));
    mistakes.replaceAll(name -> name + "=" + value);
    if (source == Source.FLAGS) {
      mistakes.add("--" + entry.flag() + "=");
    }
    return write(source, rest, "", List.of(pick(mistakes.toArray(String[]::new))));
  }

  private Launch mutateFile(List<Entry> honest, List<Entry> rest, Entry entry) throws IOException {
    String value = entry.value();
    String flag = entry.flag();
    switch (random.nextInt(7)) {
      case 0 -> rest.add(new Entry(flag, entry.section(), misspell(entry.key()), value));
      case 1 -> {
        // Under its flag's name, because the bare key could also be meant for the other side.
        String section = entry.section().isEmpty() ? pick(CLIENT, "etcd") : "";
        boolean isAmbiguous = flag.equals("client-cert-auth") && value.equals("true");
        rest.add(
            isAmbiguous
                ? new Entry(flag, misspell(CLIENT), flag, value)
                : new Entry(flag, section, flag, value));
      }
      case 2 -> {
        return write(Source.FILE, rest, "---\n" + yaml(List.of(entry)), List.of());
      }
      case 3 -> rest.addAll(List.of(entry, entry.with("")));
      case 4 -> {
        return write(Source.FILE, rest, "", List.of("--" + flag + "=" + value));
      }
      case 5 -> {
        return write(Source.FILE, rest, "", List.of(entry.variable() + "=" + value));
      }
      default -> {
        // The setting is also appended, which repeats its key, or replaces its section.
        return write(Source.FILE, honest, yaml(List.of(entry)), List.of());
      }
    }
    return write(Source.FILE, rest, "", List.of());
  }

  /// Drops, doubles, or replaces a character.
  private String misspell(String name) {
    int at = random.nextInt(name.length());
    String replacement = pick("", name.substring(at, at + 1).repeat(2), "z");
    return name.substring(0, at) + replacement + name.substring(at + 1);
  }

  private Launch write(Source source, List<Entry> entries, String moreYaml, List<String> moreWords)
      throws IOException {
    List<String> words = new ArrayList<>(moreWords);
    String yaml = source == Source.FILE ? yaml(entries) + moreYaml : "";
    switch (source) {
      case FILE ->
          words.add(
              "--config-file="
                  + Files.writeString(Files.createTempFile(directory, "", ".yaml"), yaml));
      case FLAGS -> entries.forEach(it -> words.add("--" + it.flag() + "=" + it.value()));
      case VARIABLES -> entries.forEach(it -> words.add(it.variable() + "=" + it.value()));
    }
    return new Launch(words, yaml);
  }

  private static String yaml(List<Entry> entries) {
    Map<String, String> sections = new TreeMap<>();
    for (Entry entry : entries) {
      String value = entry.value().startsWith("\"") ? "'" + entry.value() + "'" : entry.value();
      if (entry.flag().endsWith("allowed-cn")) {
        value = "[" + value + "]";
      }
      String indent = entry.section().isEmpty() ? "" : "  ";
      sections.merge(entry.section(), indent + entry.key() + ": " + value + "\n", String::concat);
    }
    StringBuilder yaml = new StringBuilder();
    sections.forEach(
        (name, lines) -> yaml.append(name.isEmpty() ? "" : name + ":\n").append(lines));
    return yaml.toString();
  }

  @SafeVarargs
  private <T> T pick(T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private List<String> askEtcd(List<Launch> launches) throws Exception {
    String programs = System.getProperty("kvorum.etcd", "");
    Path loader =
        programs.isEmpty()
            ? Path.of(System.getProperty("kvorum.root", "."), "target", "etcd", "loadconfig")
            : Path.of(programs, "loadconfig");
    assumeTrue(Files.isExecutable(loader), "requires etcd's loader: run e2e/etcd/build");
    Path input =
        Files.write(
            directory.resolve("launches"),
            launches.stream().map(it -> String.join("\t", it.words())).toList());
    Process process =
        new ProcessBuilder(loader.toString())
            .redirectInput(input.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    List<String> answers = process.inputReader(UTF_8).lines().toList();
    assertThat(process.waitFor()).isZero();
    assertThat(answers).hasSameSizeAs(launches);
    return answers;
  }

  /// Answers in the format of `e2e/etcd/loadconfig`.
  private static String askKvorum(Launch launch) {
    Map<String, String> variables = new TreeMap<>();
    launch.words().stream()
        .filter(word -> !word.startsWith("-"))
        .forEach(word -> variables.put(word.split("=", 2)[0], word.split("=", 2)[1]));
    String[] flags =
        launch.words().stream().filter(it -> it.startsWith("-")).toArray(String[]::new);
    CommandLine parsed = ParsedFlags.parse(variables, flags);
    if (!(parsed instanceof CommandLine.Run)) {
      return "error=" + parsed;
    }
    try {
      MemberConfig config = ParsedFlags.config(parsed);
      return String.join(
          "\t",
          "data=" + config.identity().dataDirectory(),
          "log=" + config.identity().logDirectory(),
          "members=" + config.identity().cluster().toString().split(",", -1).length,
          "clients=" + describe(config.listeners().clientUrls(), config.tls().clients()),
          "peers=" + describe(config.listeners().peerUrls(), config.tls().peers()));
    } catch (ConfigException e) {
      return "error=" + e.getMessage();
    }
  }

  private static String describe(List<ListenUrl> urls, TlsConfig tls) {
    if (urls.stream().noneMatch(url -> url.scheme().usesTls())) {
      return "plaintext";
    }
    TlsConfig.KeyPair pair = tls.serverCertificate().orElseThrow();
    Optional<Path> ca = tls.trust().caFile();
    return "cert %s, key %s, CA %s, required %b, names %s, TLS 1.3 only %b"
        .formatted(
            pair.certificate(),
            pair.key(),
            ca.map(Path::toString).orElse(""),
            tls.trust().requireClientCert(),
            String.join(",", tls.trust().allowedCommonNames()),
            !tls.protocols().versions().contains("TLSv1.2"));
  }
}
