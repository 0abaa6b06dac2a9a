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
/// @param sslContext if present, the input is sent over TLS
/// @param recordings the seed inputs to mutate
record PortFuzzer(
    String name, int port, Optional<SSLContext> sslContext, List<Recording> recordings)
    implements FuzzRun.Fuzzer {
  private static final int TIMEOUT_MILLIS = 30_000;

  /// How long to wait for the start of a response. The input is then closed, and the member may
  /// abort the request.
  private static final int RESPONSE_WAIT_MILLIS = 20;

  /// A TLS record that cannot be decrypted.
  private static final byte[] CORRUPT_TLS_RECORD = {23, 3, 3, 0, 1, 0};

  PortFuzzer {
    recordings = List.copyOf(recordings);
  }

  /// @throws IOException if the member does not accept or close a connection
  @Override
  public long run(long seed, long deadlineNanos) throws IOException {
    InputMutator inputMutator = new InputMutator(seed);
    int inputs = 0;
    while (System.nanoTime() < deadlineNanos) {
      Recording recording = recordings.get(inputs % recordings.size());
      List<ByteString> chunks = inputMutator.split(inputMutator.next(recording.rest()));
      try (Socket connection = new Socket(InetAddress.getLoopbackAddress(), port)) {
        connection.setTcpNoDelay(true);
        connection.setSoTimeout(TIMEOUT_MILLIS);
        send(recording.preamble(), chunks, connection);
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
  private void send(ByteString preamble, List<ByteString> chunks, Socket connection)
      throws IOException {
    Socket inside = sslContext.isPresent() ? wrapInTls(connection) : connection;
    try {
      OutputStream out = inside.getOutputStream();
      preamble.writeTo(out);
      if (preamble.isEmpty() || inside.getInputStream().read() >= 0) {
        for (ByteString chunk : chunks) {
          chunk.writeTo(out);
        }
      }
      awaitResponse(connection);
      if (sslContext.isPresent()) {
        connection.getOutputStream().write(CORRUPT_TLS_RECORD);
      }
      connection.shutdownOutput();
      long _ = connection.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (SocketException | SSLException _) {
      // The member closed the connection before reading everything.
    }
  }

  private static void awaitResponse(Socket connection) throws IOException {
    connection.setSoTimeout(RESPONSE_WAIT_MILLIS);
    try {
      int _ = connection.getInputStream().read();
    } catch (SocketTimeoutException _) {
      // The input is incomplete or needs no response.
    }
    connection.setSoTimeout(TIMEOUT_MILLIS);
  }

  private Socket wrapInTls(Socket connection) throws IOException {
    return sslContext
        .orElseThrow()
        .getSocketFactory()
        .createSocket(connection, "127.0.0.1", port, true);
  }
}
