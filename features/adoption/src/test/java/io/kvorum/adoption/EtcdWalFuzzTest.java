package io.kvorum.adoption;

import io.kvorum.common.fuzz.FuzzTarget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Parses the input as a file of etcd's write-ahead log.
class EtcdWalFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return List.of(
        new TestWal().put(2, 1, "a").addVoter(2, 2, 7).snapshot(2, 2, 7).state(2, 2).bytes());
  }

  @Override
  public void fuzz(byte[] input) throws IOException {
    Path file = Files.createTempFile("wal-fuzz-", "");
    try {
      TestWal.tryRead(Files.write(file, input));
    } finally {
      Files.delete(file);
    }
  }
}
