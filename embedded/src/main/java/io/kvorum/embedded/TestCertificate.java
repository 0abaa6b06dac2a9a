package io.kvorum.embedded;

import java.nio.file.Path;

/// The PEM files of a client certificate from [TestCluster#clientCertificate].
public interface TestCertificate {
  /// Returns the file of the certificate.
  Path certificate();

  /// Returns the file of its unencrypted private key.
  Path privateKey();
}
