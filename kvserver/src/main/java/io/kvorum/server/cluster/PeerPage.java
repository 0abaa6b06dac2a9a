package io.kvorum.server.cluster;

import io.kvorum.raft.peer.PeerAddress;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.tls.Tls;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A page that a member serves on its peer port, such as `/members`. It is requested in HTTP/1
/// without a library, since Java's HTTP client cannot connect to a Unix domain socket.
///
/// @param headers the headers, by their names in lower case
record PeerPage(int status, Map<String, String> headers, String body) {
  private static final Logger log = LoggerFactory.getLogger(PeerPage.class);

  /// The first TLS handshake of a process can take seconds on a busy machine. A member must not
  /// miss the answer, because it may forbid the start. This allowance covers the work before the
  /// ClientHello and after the peer's first byte, not the wait for a peer that stays silent.
  private static final Duration FIRST_HANDSHAKE = Duration.ofSeconds(10);

  /// Extra time for a peer to sign its response to the ClientHello.
  private static final Duration SERVER_HELLO = Duration.ofSeconds(1);

  private static final String END_OF_HEADERS = "\r\n\r\n";

  PeerPage {
    headers = Map.copyOf(headers);
  }

  /// Requests a page; empty if no member answers in time.
  ///
  /// @param url a peer URL
  /// @param patience limits the time to connect, and then the time until the answer
  /// @param tls for encrypted URLs
  static Optional<PeerPage> get(String url, String path, Duration patience, TlsConfig tls) {
    Optional<PeerAddress> address = PeerAddress.parse(url);
    if (address.isEmpty()) {
      return Optional.empty();
    }
    boolean isEncrypted = address.get().traffic() == PeerAddress.Traffic.ENCRYPTED;
    CompletableFuture<Void> connection = new CompletableFuture<>();
    CompletableFuture<PeerPage> page = new CompletableFuture<>();
    HandshakeProgress progress = new HandshakeProgress();
    Thread asking =
        Thread.ofVirtual()
            .name("peer-page")
            .start(
                () -> {
                  try (SocketChannel channel =
                      SocketChannel.open(address.get().resolved().socket())) {
                    connection.complete(null);
                    page.complete(
                        isEncrypted
                            ? read(channel, path, address.get(), tls, progress)
                            : read(channel, path));
                  } catch (IOException | RuntimeException e) {
                    connection.completeExceptionally(e);
                    page.completeExceptionally(e);
                  }
                });
    try {
      connection.get(patience.toMillis(), TimeUnit.MILLISECONDS);
      if (isEncrypted) {
        await(progress.helloSent, page, FIRST_HANDSHAKE);
        await(progress.peerResponded, page, patience.plus(SERVER_HELLO));
      }
      Duration rest = isEncrypted ? patience.plus(FIRST_HANDSHAKE) : patience;
      return Optional.of(page.get(rest.toMillis(), TimeUnit.MILLISECONDS));
    } catch (ExecutionException e) {
      if (isEncrypted && connection.isDone() && !connection.isCompletedExceptionally()) {
        log.atWarn()
            .addKeyValue("peer-url", url)
            .addKeyValue("error", e.getCause())
            .log("cannot ask a member over TLS");
      }
      return Optional.empty(); // the member is not running yet, or the URL is not a member's
    } catch (TimeoutException ex) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } finally {
      asking.interrupt(); // closes its connection
    }
  }

  /// Waits until the request has reached `stage` or has ended.
  private static void await(
      CompletableFuture<Void> stage, CompletableFuture<PeerPage> page, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    CompletableFuture.anyOf(stage, page).get(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  /// Tells from the reads of a TLS handshake which side it is waiting for.
  private static final class HandshakeProgress {
    final CompletableFuture<Void> helloSent = new CompletableFuture<>();
    final CompletableFuture<Void> peerResponded = new CompletableFuture<>();

    InputStream observe(InputStream input) {
      return new FilterInputStream(input) {
        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
          helloSent.complete(null);
          int count = super.read(buffer, offset, length);
          peerResponded.complete(null);
          return count;
        }
      };
    }
  }

  private static PeerPage read(SocketChannel channel, String path) throws IOException {
    return read(path, Channels.newInputStream(channel), Channels.newOutputStream(channel));
  }

  private static PeerPage read(
      SocketChannel channel,
      String path,
      PeerAddress address,
      TlsConfig tls,
      HandshakeProgress progress)
      throws IOException {
    InputStream input = progress.observe(Channels.newInputStream(channel));
    Socket encrypted = Tls.encrypt(tls, channel, input, address.host());
    return read(path, encrypted.getInputStream(), encrypted.getOutputStream());
  }

  private static PeerPage read(String path, InputStream answer, OutputStream request)
      throws IOException {
    request.write(
        ("GET " + path + " HTTP/1.1\r\nHost: peer\r\nConnection: close" + END_OF_HEADERS)
            .getBytes(StandardCharsets.US_ASCII));
    request.flush();
    return parse(new String(answer.readAllBytes(), StandardCharsets.UTF_8));
  }

  private static PeerPage parse(String answer) throws IOException {
    int end = answer.indexOf(END_OF_HEADERS);
    if (!answer.startsWith("HTTP/1.") || end < 0) {
      throw new IOException("not an answer in HTTP/1");
    }
    String[] lines = answer.substring(0, end).split("\r\n", -1);
    Map<String, String> headers = new TreeMap<>();
    for (int i = 1; i < lines.length; i++) {
      int colon = lines[i].indexOf(':');
      if (colon > 0) {
        headers.put(
            lines[i].substring(0, colon).toLowerCase(Locale.ROOT),
            lines[i].substring(colon + 1).strip());
      }
    }
    int status = Integer.parseInt(lines[0].split(" ", 3)[1]);
    return new PeerPage(status, headers, answer.substring(end + END_OF_HEADERS.length()));
  }
}
