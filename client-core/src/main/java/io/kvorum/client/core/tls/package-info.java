/// Client-side TLS support: PEM parsing ([Pem]), certificate reloading ([ReloadingTlsContext]) and
/// readable handshake errors ([TlsMismatchException]). Other Kvorum modules also use this package.
/// It is internal: applications configure TLS through `io.kvorum.client.ClientBuilder`.
@NullMarked
package io.kvorum.client.core.tls;

import org.jspecify.annotations.NullMarked;
