package io.kvorum.server.audit;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.server.pipeline.Calls.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.PutRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Tests the audit log's queue and file (spec/admin.md §7).
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class AuditLogIT {
  /// More than the queue and the batch in flight can hold.
  private static final int FLOOD_RECORDS =
      3 * AuditLog.MAX_QUEUED_BYTES / AuditEncoder.MAX_STRING_BYTES;

  @TempDir private Path directory;
  private Path file;

  @BeforeEach
  void setUpPath() {
    file = directory.resolve("audit.log");
  }

  private AuditLog open() throws IOException {
    return AuditLog.open(file, InstantSource.system());
  }

  private static AuditRecord record(String key) {
    return new AuditRecord(
        "etcdserverpb.KV/Put",
        Optional.empty(),
        "unix",
        PutRequest.newBuilder().setKey(copyFromUtf8(key)).build(),
        AuditDetails.NONE,
        new AuditRecord.Result.Succeeded());
  }

  private static AuditRecord denialOf(AuditRecord write) {
    return new AuditRecord(
        write.method(),
        write.principal(),
        write.address(),
        write.request(),
        AuditDetails.NONE,
        new AuditRecord.Result.Denied("etcdserver: user name is empty"));
  }

  private static void flood(AuditLog log) {
    AuditRecord record = record("k".repeat(AuditEncoder.MAX_STRING_BYTES));
    IntStream.range(0, FLOOD_RECORDS).forEach(_ -> log.append(record));
  }

  private void createFifo() throws Exception {
    assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor()).isZero();
  }

  /// Returns how many records a line accounts for.
  private static long weight(String line) {
    assertThat(line).startsWith("{\"time\":").endsWith("}");
    return line.contains("\"dropped\":") ? Long.parseLong(line.replaceAll(".*:|}", "")) : 1;
  }

  @Test
  void fifoWithoutReader_flooded_dropsRecordsAndLaterReportsHowMany() throws Exception {
    createFifo();
    try (AuditLog log = open()) {
      flood(log);

      assertThat(log.droppedCount()).isPositive();
      long written = 0;
      long accounted = 0;
      try (BufferedReader reader = Files.newBufferedReader(file)) {
        while (accounted < FLOOD_RECORDS) {
          String line = reader.readLine();
          accounted += weight(line);
          written += line.contains("method") ? 1 : 0;
        }
      }
      assertThat(accounted).isEqualTo(FLOOD_RECORDS);
      assertThat(written).isEqualTo(FLOOD_RECORDS - log.droppedCount());
    }
  }

  @Test
  void queueFloodedWithDenials_writesAppended_noneIsDropped() throws Exception {
    createFifo();
    AuditRecord write = record("k".repeat(AuditEncoder.MAX_STRING_BYTES));
    AuditRecord denial = denialOf(write);
    try (AuditLog log = open()) {
      IntStream.range(0, FLOOD_RECORDS).forEach(_ -> log.append(denial));
      long droppedDenials = log.droppedCount();

      IntStream.range(0, 1_000).forEach(_ -> log.append(write));

      assertThat(log.droppedCount()).isPositive().isEqualTo(droppedDenials);
    }
  }

  @Test
  void denials_appendedAtAnyRate_fillTheFileSlowlyAndAreAllCounted() throws Exception {
    AuditRecord denial = denialOf(record("k".repeat(AuditEncoder.MAX_STRING_BYTES)));
    AtomicLong millis = new AtomicLong();

    try (AuditLog log = AuditLog.open(file, () -> Instant.ofEpochMilli(millis.get()))) {
      for (int second = 0; second < 10; second++) {
        millis.addAndGet(1_000);
        IntStream.range(0, 1_000).forEach(_ -> log.append(denial));
        long appended = 1_000L * (second + 1);
        await(() -> AuditLines.read(file).stream().mapToLong(AuditLogIT::weight).sum() == appended);
      }
    }

    assertThat(Files.size(file)).isBetween(1L << 20, 2L << 20);
  }

  @Test
  void fifoWithoutReader_closed_stopsItsThread() throws Exception {
    createFifo();
    AuditLog log = open();
    flood(log);

    log.close();

    await(() ->
        Thread.getAllStackTraces().keySet().stream()
            .noneMatch(thread -> thread.getName().startsWith("audit")));
  }

  @Test
  void fullDisk_hasSpaceAgain_everyRecordIsWrittenOrCounted() throws Exception {
    Files.createSymbolicLink(file, Path.of("/dev/full"));
    try (AuditLog log = open()) {
      flood(log);
      assertThat(log.droppedCount()).isPositive();

      Files.delete(file);

      await(() ->
          AuditLines.read(file).stream().mapToLong(AuditLogIT::weight).sum() == FLOOD_RECORDS);
    }
  }

  @Test
  void file_renamedRepeatedly_losesNothingAndIsRecreatedPrivately() throws Exception {
    List<Path> files = new ArrayList<>();
    try (AuditLog log = open()) {
      for (int i = 0; i < 3; i++) {
        log.append(record("k" + i));
        await(() -> !AuditLines.read(file).isEmpty());
        files.add(Files.move(file, directory.resolve("audit.log." + i)));
        if (i == 1) { // as logrotate's `create` does
          Files.createFile(file);
        }
      }
    }

    for (int i = 0; i < 3; i++) {
      assertThat(AuditLines.read(files.get(i))).singleElement().asString().contains("\"k" + i);
    }
    for (Path created : files.subList(0, 2)) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(created)))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void fileEndingMidLine_opened_continuesOnANewLine() throws Exception {
    Files.writeString(file, "{}\n{\"time");

    try (AuditLog log = open()) {
      log.append(record("k"));
    }

    assertThat(AuditLines.read(file)).hasSize(3).startsWith("{}", "{\"time");
  }

  @Test
  void partlyWrittenLine_fileIsRotated_isRepeatedInFull() throws Exception {
    ByteBuffer lines =
        ByteBuffer.wrap("one\ntwo\n".getBytes(StandardCharsets.US_ASCII)).position(6);
    try (AuditFile opened = new AuditFile(file)) {
      Files.delete(file);

      opened.append(lines);
    }

    assertThat(file).hasContent("two\n");
  }
}
