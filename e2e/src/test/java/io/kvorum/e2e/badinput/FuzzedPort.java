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

/// Sends malformed input to a port, one connection at a time.
///
/// @param encryption if present, the input is sent over TLS
/// @param recordings the seed inputs to mutate
record FuzzedPort(
    String name, int port, Optional<SSLContext> encryption, List<Recording> recordings)
    implements FuzzRun.Attack {
  private static final int PATIENCE_MILLIS = 30_000;

  /// How long to wait for the start of a response. The input is then closed, and the member may
  /// abort the request.
  private static final int ANSWER_MILLIS = 20;

  /// A TLS record that cannot be decrypted.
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

  /// Blocks until the member closes the connection.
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
      // The member closed the connection before reading everything.
    }
  }

  private static void awaitAnswer(Socket connection) throws IOException {
    connection.setSoTimeout(ANSWER_MILLIS);
    try {
      int _ = connection.getInputStream().read();
    } catch (SocketTimeoutException _) {
      // The input is incomplete or needs no response.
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
