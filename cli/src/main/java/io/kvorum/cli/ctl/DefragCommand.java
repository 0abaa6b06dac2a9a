package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.golang.Durations;
import io.kvorum.client.ClientException;
import java.time.Duration;
import java.util.List;

/// `defrag`: makes members return unused disk space to the file system, one after the other.
final class DefragCommand {
  private DefragCommand() {}

  static Command command() {
    return new Command(
        "defrag",
        "",
        "Makes members return unused disk space.",
        List.of(AskedEndpoints.CLUSTER),
        DefragCommand::run);
  }

  private static void run(Invocation call) {
    boolean hasFailed = false;
    for (String endpoint : AskedEndpoints.of(call)) {
      var maintenance = call.client(endpoint).maintenance();
      long start = System.nanoTime();
      try {
        var _ = Invocation.await(maintenance.defragment());
        call.streams()
            .output()
            .append("Finished defragmenting etcd member[" + endpoint + "]. took " + since(start))
            .append('\n');
      } catch (ClientException e) {
        hasFailed = true;
        call.streams()
            .errors()
            .append("Failed to defragment etcd member[" + endpoint + "]. took " + since(start))
            .append(". (" + Problems.text(e) + ")\n");
      }
    }
    if (hasFailed) {
      throw Failure.silent(Failure.FAILED);
    }
  }

  private static String since(long startNanos) {
    return Durations.format(Duration.ofNanos(System.nanoTime() - startNanos));
  }
}
