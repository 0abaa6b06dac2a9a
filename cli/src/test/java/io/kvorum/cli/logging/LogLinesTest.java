package io.kvorum.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.cli.logging.LogConfig.LogFormat;
import io.kvorum.cli.logging.LogConfig.LogLevel;
import io.kvorum.cli.logging.LogConfig.LogOutput;
import io.kvorum.cli.logging.LogConfig.LogRotation;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tests the log output format (spec/operations.md §1.3).
class LogLinesTest {
  private static final Logger log = LoggerFactory.getLogger(LogLinesTest.class);

  @TempDir Path directory;
  private Path file;

  @BeforeEach
  void setUp() {
    file = directory.resolve("member.log");
  }

  @AfterEach
  void restore() throws LoggingSetupException {
    LogSetup.apply(LogConfig.defaults());
  }

  private void configureLogging(LogLevel level, LogFormat format) throws LoggingSetupException {
    LogSetup.apply(
        new LogConfig(level, format, List.of(new LogOutput.File(file)), Optional.empty()));
  }

  @Test
  void jsonLine_withJdkValues_omitsJavaSyntax() throws Exception {
    configureLogging(LogLevel.INFO, LogFormat.JSON);

    log.atInfo()
        .addKeyValue("present", Optional.of(Duration.ofSeconds(5)))
        .addKeyValue("absent", Optional.empty())
        .addKeyValue("v4", InetSocketAddress.createUnresolved("10.0.0.1", 2380))
        .addKeyValue("v6", InetSocketAddress.createUnresolved("::1", 2380))
        .log("values");

    assertThat(Files.readString(file))
        .contains("\"5s\"", "\"none\"", "\"10.0.0.1:2380\"", "\"[::1]:2380\"");
  }

  @Test
  void jsonLine_withFields_usesEtcdFieldOrder() throws Exception {
    configureLogging(LogLevel.INFO, LogFormat.JSON);

    log.atInfo()
        .addKeyValue("took", Duration.ofMillis(1500))
        .addKeyValue("snapshot-catchup-entries", 1000)
        .addKeyValue("path", "a \"quoted\" path")
        .log("became leader");

    assertThat(Files.readString(file))
        .matches(
            "\\{\"level\":\"info\",\"ts\":\"\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{6}Z\","
                + "\"caller\":\"logging/LogLinesTest.java:\\d+\",\"msg\":\"became leader\","
                + "\"took\":\"1.5s\",\"snapshot-catchup-entries\":1000,"
                + "\"path\":\"a \\\\\"quoted\\\\\" path\"}\n");
  }

  @Test
  void hugeInput_logged_isTruncatedEverywhere() throws Exception {
    configureLogging(LogLevel.INFO, LogFormat.JSON);
    String input = "x".repeat(1_900_000);

    log.atError()
        .addKeyValue("user", input)
        .addKeyValue("roles", List.of(input))
        .setCause(new IllegalArgumentException(input))
        .log(input);

    assertThat(Files.size(file)).isLessThan(50_000);
    assertThat(Files.readString(file)).contains("x... (1900000 characters)");
  }

  @Test
  void pathAsField_logged_isOneString() throws Exception {
    configureLogging(LogLevel.INFO, LogFormat.JSON);

    log.atInfo().addKeyValue("data-dir", Path.of("var", "default.etcd")).log("starting");

    assertThat(Files.readString(file)).contains("\"data-dir\":\"var/default.etcd\"");
  }

  @Test
  void error_withCause_includesMessageAndStackTrace() throws Exception {
    configureLogging(LogLevel.INFO, LogFormat.JSON);

    log.atError().setCause(new IllegalStateException("disk gone")).log("storage failed");

    assertThat(Files.readString(file))
        .contains("\"error\":\"disk gone\"", "\"stacktrace\":\"java.lang.IllegalStateException");
  }

  @Test
  void consoleLine_withFields_isTabSeparated() throws Exception {
    configureLogging(LogLevel.INFO, LogFormat.CONSOLE);

    log.atWarn().addKeyValue("term", 7L).log("slow");

    assertThat(Files.readString(file))
        .matches("\\S+Z\twarn\tlogging/LogLinesTest.java:\\d+\tslow\t\\{\"term\":7}\n");
  }

  @Test
  void lineBelowTheLevel_logged_isNotWritten() throws Exception {
    configureLogging(LogLevel.WARN, LogFormat.JSON);

    log.atInfo().log("quiet");

    assertThat(Files.readString(file)).isEmpty();
  }

  @Test
  void clientCancelsAStream_transportWarns_isNotLogged() throws Exception {
    configureLogging(LogLevel.INFO, LogFormat.JSON);

    LoggerFactory.getLogger("io.grpc.netty.NettyServerHandler").atWarn().log("Stream Error");

    assertThat(Files.readString(file)).isEmpty();
  }

  @Test
  void sameMessageManyTimes_logged_isSampled() throws Exception {
    configureLogging(LogLevel.INFO, LogFormat.JSON);

    for (int i = 0; i < 10_000; i++) {
      log.atInfo().log("again");
    }

    assertThat(Files.readAllLines(file).size()).isBetween(190, 1_000);
  }

  @Test
  void logFile_full_isRotated() throws Exception {
    LogSetup.apply(
        new LogConfig(
            LogLevel.INFO,
            LogFormat.JSON,
            List.of(new LogOutput.File(file)),
            Optional.of(new LogRotation(1, 0, 2, false, false))));
    List<String> filler = Collections.nCopies(10, "x".repeat(2_000));

    for (int i = 0; i < 100; i++) {
      log.atInfo().addKeyValue("filler", filler).log("line {}", i);
    }

    try (Stream<Path> files = Files.list(directory)) {
      assertThat(files.count()).isGreaterThan(1);
    }
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @Test
  void logDirectoryIsMissing_configuredWithoutRotation_isRejected() {
    file = directory.resolve("missing/member.log");

    assertThatThrownBy(() -> configureLogging(LogLevel.INFO, LogFormat.JSON))
        .isInstanceOf(LoggingSetupException.class);
  }

  @Test
  void logDirectoryIsRegularFile_configured_isRejected() throws Exception {
    Files.createFile(file);
    Path below = file.resolve("member.log");

    ThrowingCallable applying =
        () ->
            LogSetup.apply(
                new LogConfig(
                    LogLevel.INFO,
                    LogFormat.JSON,
                    List.of(new LogOutput.File(below)),
                    Optional.empty()));

    assertThatThrownBy(applying)
        .isInstanceOf(LoggingSetupException.class)
        .hasMessageStartingWith("cannot write log output " + below + ": ");
  }
}
