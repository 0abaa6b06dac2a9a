package io.kvorum.e2e.files;

import io.kvorum.e2e.Values;
import org.junit.jupiter.api.Tag;

/// Corrupts a value that is stored in a blob file. A read detects this with the value's own
/// checksum, and the verification of a snapshot with RocksDB's.
@Tag("full")
class CorruptBlobIT extends CorruptFileScenarios {
  CorruptBlobIT() {
    super(Values.MIN_BLOB_BYTES, "checksum mismatch in value", "Blob CRC mismatch");
  }
}
