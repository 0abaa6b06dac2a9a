package io.kvorum.raft.peer;

import io.netty.channel.Channel;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/// Sets up TLS on connections to and from `https` and `unixs` addresses, and verifies peer
/// certificates. This keeps certificate handling out of the transport.
public interface PeerTlsProvider {
  /// For members that neither listen on nor dial a TLS address.
  PeerTlsProvider NONE =
      new PeerTlsProvider() {
        @Override
        public void initServerChannel(Channel channel) {
          throw new IllegalStateException("no server certificate is configured");
        }

        @Override
        public Consumer<Channel> newClientInitializer(PeerAddress address) throws IOException {
          throw new IOException("peer TLS is not configured on this member");
        }

        @Override
        public boolean verifyPeer(Channel channel, List<PeerAddress> addresses) {
          return true;
        }
      };

  /// Sets up TLS on a connection accepted at a TLS address. Called on the event loop before any
  /// other handler is added.
  void initServerChannel(Channel channel);

  /// Returns an initializer that sets up TLS on a new connection to the unresolved `address`. The
  /// initializer is called on the event loop before any other handler is added.
  ///
  /// This method may read files, so it is never called on an event loop.
  ///
  /// @throws IOException if the TLS credentials are unavailable
  Consumer<Channel> newClientInitializer(PeerAddress address) throws IOException;

  /// Returns whether the certificate on a TLS connection is valid for a member with the given
  /// addresses, which are empty for an unknown member. Logs the reason before returning false.
  /// Never blocks.
  boolean verifyPeer(Channel channel, List<PeerAddress> addresses);
}
