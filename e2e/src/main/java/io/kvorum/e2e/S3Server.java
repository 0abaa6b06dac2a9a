package io.kvorum.e2e;

import static io.kvorum.common.PortReservations.loopbackPort;

import io.kvorum.e2e.proxy.TcpProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// A SeaweedFS process with one bucket, behind a proxy that can take it away.
public final class S3Server implements AutoCloseable {
  public static final OptionalProgram PROGRAM = OptionalProgram.onPath("weed", "install SeaweedFS");
  public static final String BUCKET = "backups";
  public static final String ACCESS_KEY = "test-access-key";
  public static final String SECRET_KEY = "test-secret-key";

  private final Process process;
  private final TcpProxy proxy;

  /// Starts the server, and waits until it has the bucket.
  public S3Server(Path weed, Path directory) throws IOException {
    Path identities = Files.createDirectories(directory).resolve("s3.json");
    Files.writeString(
        identities,
        """
        {"identities": [{"name": "test", "actions": ["Admin"], "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
        """
            .formatted(ACCESS_KEY, SECRET_KEY));
    int port = loopbackPort();
    int filerPort = loopbackPort();
    List<String> command =
        new ArrayList<>(
            List.of(
                weed.toString(),
                "server",
                "-s3",
                "-ip=127.0.0.1",
                "-dir=" + directory,
                "-s3.config=" + identities,
                "-s3.port=" + port,
                "-filer.port=" + filerPort,
                "-s3.port.iceberg=0",
                "-master.telemetry=false",
                "-master.raftHashicorp",
                "-master.electionTimeout=1s",
                "-master.volumeSizeLimitMB=512",
                "-volume.max=100",
                "-volume.minFreeSpace=0"));
    for (String flag :
        List.of(
            "master.port",
            "master.port.grpc",
            "volume.port",
            "volume.port.grpc",
            "filer.port.grpc",
            "s3.port.grpc")) {
      command.add("-" + flag + "=" + loopbackPort());
    }
    process =
        Processes.start(
            new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile()));
    proxy = TcpProxy.start(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    try (HttpClient http = HttpClient.newHttpClient()) {
      var createBucket =
          HttpRequest.newBuilder(
                  URI.create("http://127.0.0.1:%d/buckets/%s/".formatted(filerPort, BUCKET)))
              .POST(HttpRequest.BodyPublishers.noBody());
      var probe = HttpRequest.newBuilder(URI.create("http://127.0.0.1:%d/status".formatted(port)));
      for (HttpRequest.Builder request : List.of(probe, createBucket)) {
        Polling.await("SeaweedFS")
            .atMost(Duration.ofMinutes(2))
            .ignoreExceptions()
            .until(() ->
                http.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode()
                    < 300);
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  public TcpProxy proxy() {
    return proxy;
  }

  /// Returns a command that runs `command` with the variables for this server.
  public List<String> withEnvironment(List<String> command) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "env",
                "AWS_ENDPOINT_URL=http://127.0.0.1:" + proxy.port(),
                "AWS_REGION=us-east-1",
                "AWS_ACCESS_KEY_ID=" + ACCESS_KEY,
                "AWS_SECRET_ACCESS_KEY=" + SECRET_KEY,
                "AWS_EC2_METADATA_DISABLED=true"));
    all.addAll(command);
    return all;
  }

  @Override
  public void close() {
    proxy.close();
    Processes.killTree(process.toHandle());
  }
}
