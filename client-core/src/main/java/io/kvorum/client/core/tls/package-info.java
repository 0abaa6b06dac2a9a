/// Client-side TLS support: PEM parsing ([Pem]), certificate reloading ([ReloadingTlsContext]) and
/// readable handshake errors ([TlsMismatchException]). Other Kvorum modules also use this package.
/// Applications configure TLS through [io.kvorum.client.core.RpcClient.Builder].
@NullMarked
package io.kvorum.client.core.tls;

import org.jspecify.annotations.NullMarked;
