package io.kvorum.server;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks that the server, including the modules that it builds on, is a good guest in another
/// application's JVM and on any operating system (decision 23).
@Tag("slow")
class GuestRulesTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(
              location -> !location.contains("-tests.jar") && !location.contains("/proto/"))
          .importPackages(
              "io.kvorum.raft",
              "io.kvorum.mvcc",
              "io.kvorum.replica",
              "io.kvorum.backup",
              "io.kvorum.server");

  /// Forbids the methods and constructors whose full signature matches one of the patterns.
  private static void assertNeverUsed(String... patterns) {
    String regex = String.join("|", patterns);
    noClasses()
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "it matches " + regex,
                (JavaAccess<?> access) -> access.getTarget().getFullName().matches(regex)))
        .check(CLASSES);
  }

  @Test
  void threads_areCreatedOnlyByTheSharedFactory() {
    assertNeverUsed(
        "java.lang.Thread.(<init>|ofPlatform|ofVirtual|startVirtualThread).*",
        "java.util.Timer.*",
        "java.util.concurrent.(Executors.new|\\w*ThreadPoolExecutor.<init>)(?!.*ThreadFactory).*",
        "java.util.concurrent.CompletableFuture.\\w+Async\\((?!.*Executor).*",
        "java.util.concurrent.ForkJoinPool.*",
        "java.util.*\\.parallel(Stream)?\\(.*",
        "io.netty.util.concurrent.DefaultThreadFactory.*");
  }

  /// The simulator could not replace these (decision 24).
  @Test
  void filesClocksAndRandomness_areOnlyThoseThatCanBeSimulated() {
    assertNeverUsed(
        "java.io.(File|File(In|Out)putStream|File(Reader|Writer)|RandomAccessFile).<init>.*",
        "java.nio.file.(Paths|FileSystems)\\..*",
        "java.util.(Date|Calendar|GregorianCalendar)\\.(<init>\\(\\)|getInstance.*)",
        "java.util.concurrent.CompletableFuture.orTimeout.*",
        "java.lang.(Strict)?Math.random.*");
  }

  @Test
  void globalState_isNeverChanged() {
    assertNeverUsed(
        "java.lang.System.(exit|gc|set\\w+|clearProperty)\\(.*",
        "java.lang.Runtime.(exit|halt|addShutdownHook).*",
        "java.security.Security.(set|add|insert|remove).*",
        "javax?\\..*\\.setDefault\\w*\\(.*");
  }

  /// Looking up a `FileStore` reads `/proc/mounts`, which systemd's `ProcSubset=pid` hides.
  @Test
  void diskSpace_isMeasuredOnlyByFileOperations() {
    assertNeverUsed(
        "java.nio.file.*\\.getFileStores?\\(.*", "java.io.File.get(Usable|Free|Total)Space.*");
  }

  /// The result has the first and last key of every file, which together can exceed the heap.
  @Test
  void fileMetadata_isNeverCopiedFromRocksDb() {
    assertNeverUsed("org.rocksdb.RocksDB.get(LiveFiles|ColumnFamily)MetaData.*");
  }

  /// These methods report an I/O error by returning null.
  @Test
  void directories_areNeverListedWithJavaIoFile() {
    assertNeverUsed("java.io.File.list.*");
  }

  @Test
  void posixPermissions_areSetOnlyByPrivateFiles() {
    assertNeverUsed("java.nio.file.*Posix.*");
  }
}
