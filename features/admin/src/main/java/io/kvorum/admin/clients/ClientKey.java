package io.kvorum.admin.clients;

import io.kvorum.server.admission.ConnectionAccount.ClientId;
import io.kvorum.server.admission.ConnectionActivity;
import java.util.Comparator;

/// Identifies a client across its connections, however short-lived they are.
///
/// @param principal empty if the client is not authenticated
record ClientKey(String host, String principal, String userAgent) implements Comparable<ClientKey> {
  static final int MAX_PRINCIPAL_LENGTH = 128;

  private static final Comparator<ClientKey> ORDER =
      Comparator.comparing(ClientKey::host)
          .thenComparing(ClientKey::principal)
          .thenComparing(ClientKey::userAgent);

  /// Must be called on the connection's event loop.
  static ClientKey of(ConnectionActivity connection, ClientId client) {
    String principal = client.principal();
    return new ClientKey(
        connection.host(),
        principal.substring(0, Math.min(principal.length(), MAX_PRINCIPAL_LENGTH)),
        connection.userAgent());
  }

  @Override
  public int compareTo(ClientKey other) {
    return ORDER.compare(this, other);
  }
}
