package io.kvorum.e2e.files;

import org.junit.jupiter.api.Tag;

/// Corrupts a value that is small enough to be stored in SST files.
@Tag("slow")
class CorruptSstIT extends CorruptFileScenarios {
  private static final String FILE_NAME = "\\d+\\.sst";

  CorruptSstIT() {
    super(0, FILE_NAME, FILE_NAME);
  }
}
