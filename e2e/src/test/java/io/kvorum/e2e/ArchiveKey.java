package io.kvorum.e2e;

import java.nio.file.Path;

/// The flags for an age key pair that tests share.
public final class ArchiveKey {
  /// For members.
  public static final String RECIPIENTS_FLAG =
      "--archive-recipients=age1ut2kyysqm06gh6d8rqfspwvvm8unqwad72fyewgtwuv3tudf5vqsx5pgtj";

  /// For `kvorum snapshot`.
  public static final String IDENTITY_FLAG =
      "--identity="
          + Path.of(System.getProperty("kvorum.root", "."), "e2e/src/test/releases/identity.txt");

  private ArchiveKey() {}
}
