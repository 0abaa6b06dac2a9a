package io.kvorum.raft.peer;

import io.netty.channel.Channel;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/// Encrypts the connections of encrypted addresses, and knows whose certificates are accepted
/// there. The transport itself knows no certificates.
public interface PeerEncryption {
  /// For members that have no encrypted address and connect to none.
  PeerEncryption NONE =
      new PeerEncryption() {
        @Override
        public void accept(Channel channel) {
          throw new IllegalStateException("this member has no certificate to listen with");
        }

        @Override
        public Consumer<Channel> dial(PeerAddress address) throws IOException {
          throw new IOException("this member cannot encrypt connections");
        }

        @Override
        public boolean speaksFor(Channel channel, List<PeerAddress> addresses) {
          return true;
        }
      };

  /// Encrypts a connection that was accepted at an encrypted address. Called by the event loop
  /// before the channel has any other handler.
  void accept(Channel channel);

  /// Returns what encrypts a new connection to `address`, whose name is not looked up yet. The
  /// event loop passes the channel to it before the channel has any other handler.
  ///
  /// May read files, so no event loop calls it.
  ///
  /// @throws IOException if there is nothing to encrypt with
  Consumer<Channel> dial(PeerAddress address) throws IOException;

  /// Returns whether the certificate on an encrypted connection may speak for a member with these
  /// addresses. There are none if the member is unknown. If the result is false, the reason has
  /// been logged. Never blocks.
  boolean speaksFor(Channel channel, List<PeerAddress> addresses);
}
