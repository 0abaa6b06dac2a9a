package io.kvorum.e2e.files;

/// Corrupts a value that is small enough to be stored in SST files.
class CorruptSstIT extends CorruptFileScenarios {
  CorruptSstIT() {
    super(0, "\\d+\\.sst");
  }
}
