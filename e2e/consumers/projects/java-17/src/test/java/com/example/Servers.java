package com.example;

import io.kvorum.embedded.TestCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;

/// A program that serves until its standard input closes. It prints a plaintext endpoint, a TLS
/// endpoint, and the path of the CA certificate, one per line.
final class Servers {
  private Servers() {}

  /// @param args the path of a Unix domain socket that forwards to the plaintext endpoint
  public static void main(String[] args) throws IOException {
    try (TestCluster plaintext = TestCluster.start();
        TestCluster tls = TestCluster.builder().tls().start();
        ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(args[0]));
      inBackground(() -> forward(socket, plaintext.endpoints().get(0)));
      System.out.println(plaintext.endpoints().get(0));
      System.out.println(tls.endpoints().get(0));
      System.out.println(tls.caCertificate());
      System.in.readAllBytes();
    }
  }

  private static void forward(ServerSocketChannel socket, URI endpoint) throws IOException {
    while (true) {
      SocketChannel client = socket.accept();
      SocketChannel server =
          SocketChannel.open(new InetSocketAddress(endpoint.getHost(), endpoint.getPort()));
      inBackground(() -> copy(client, server));
      inBackground(() -> copy(server, client));
    }
  }

  private static void copy(SocketChannel from, SocketChannel to) throws IOException {
    try (to) {
      ByteBuffer buffer = ByteBuffer.allocate(8192);
      while (from.read(buffer.clear()) >= 0) {
        to.write(buffer.flip());
      }
    }
  }

  private static void inBackground(IoTask task) {
    Thread thread =
        new Thread(() -> {
          try {
            task.run();
          } catch (IOException closed) {
            // The connection or the listener has closed, so the task is done.
          }
        });
    thread.setDaemon(true);
    thread.start();
  }

  private interface IoTask {
    void run() throws IOException;
  }
}
