/// TLS for client and peer connections.
///
/// [Tls] secures either the client or the peer endpoint. It uses the current [TlsCredentials],
/// which are reloaded when their files change. [PolicyTrustManager] decides which certificates to
/// trust. [PeerTls] also verifies that a certificate matches the member that presents it.
///
/// `PeerTls → Tls → TlsCredentials → PolicyTrustManager → CertificateNames`
@NullMarked
package io.kvorum.server.transport.tls;

import org.jspecify.annotations.NullMarked;
