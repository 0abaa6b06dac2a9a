package io.kvorum.e2e.files;

import io.kvorum.e2e.Values;
import org.junit.jupiter.api.Tag;

/// Corrupts a value that is stored in a blob file. The error names the value, not the file.
@Tag("soak")
class CorruptBlobIT extends CorruptFileScenarios {
  CorruptBlobIT() {
    super(Values.MIN_BLOB_BYTES, "checksum mismatch in value");
  }
}
