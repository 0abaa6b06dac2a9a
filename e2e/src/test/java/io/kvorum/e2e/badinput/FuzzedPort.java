package io.kvorum.e2e.badinput;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/// A port that gets malformed input, on one connection after the other.
///
/// @param encryption if present, the input is sent inside of encrypted connections
/// @param recordings from which the input is made
record FuzzedPort(
    String name, int port, Optional<SSLContext> encryption, List<Recording> recordings)
    implements FuzzRun.Attack {
  private static final int PATIENCE_MILLIS = 30_000;

  /// How long a member has to begin its answer. Afterwards, the input ends, and the member may give
  /// up what it has begun.
  private static final int ANSWER_MILLIS = 20;

  /// A record of TLS that nobody can decrypt.
  private static final byte[] BROKEN_RECORD = {23, 3, 3, 0, 1, 0};

  FuzzedPort {
    recordings = List.copyOf(recordings);
  }

  /// @throws IOException if the member does not accept or close a connection
  @Override
  public long run(long seed, long deadlineNanos) throws IOException {
    Mutations mutations = new Mutations(seed);
    int inputs = 0;
    while (System.nanoTime() < deadlineNanos) {
      Recording recording = recordings.get(inputs % recordings.size());
      List<ByteString> pieces = mutations.pieces(mutations.next(recording.rest()));
      try (Socket connection = new Socket(InetAddress.getLoopbackAddress(), port)) {
        connection.setTcpNoDelay(true);
        connection.setSoTimeout(PATIENCE_MILLIS);
        send(recording.opening(), pieces, connection);
      } catch (SocketTimeoutException e) {
        throw new IOException(
            "%s: the connection stays open after input %d of seed %d".formatted(name, inputs, seed),
            e);
      }
      inputs++;
    }
    return inputs;
  }

  /// Returns when the member has closed the connection.
  private void send(ByteString opening, List<ByteString> pieces, Socket connection)
      throws IOException {
    Socket inside = encryption.isPresent() ? encrypted(connection) : connection;
    try {
      OutputStream out = inside.getOutputStream();
      opening.writeTo(out);
      if (opening.isEmpty() || inside.getInputStream().read() >= 0) {
        for (ByteString piece : pieces) {
          piece.writeTo(out);
        }
      }
      awaitAnswer(connection);
      if (encryption.isPresent()) {
        connection.getOutputStream().write(BROKEN_RECORD);
      }
      connection.shutdownOutput();
      long _ = connection.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (SocketException | SSLException _) {
      // The member has closed the connection before it had read everything.
    }
  }

  private static void awaitAnswer(Socket connection) throws IOException {
    connection.setSoTimeout(ANSWER_MILLIS);
    try {
      int _ = connection.getInputStream().read();
    } catch (SocketTimeoutException _) {
      // The input is not complete, or has no answer.
    }
    connection.setSoTimeout(PATIENCE_MILLIS);
  }

  private Socket encrypted(Socket connection) throws IOException {
    return encryption
        .orElseThrow()
        .getSocketFactory()
        .createSocket(connection, "127.0.0.1", port, true);
  }
}
