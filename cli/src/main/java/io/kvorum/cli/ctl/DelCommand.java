package io.kvorum.cli.ctl;

import static io.kvorum.cli.output.Formatting.quote;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.KeyRangeOptions;
import io.kvorum.client.core.Delete;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "del", description = "Delete a key or a range of keys.")
final class DelCommand implements Callable<Integer> {
  /// Gives the user time to abort `del a b`, which is easily mistaken for deleting two keys.
  private static final Duration RANGE_DELAY = Duration.ofSeconds(2);

  private final CommandContext context;

  @Parameters(index = "0")
  private ByteString key = ByteString.EMPTY;

  @Parameters(index = "1", arity = "0..1", paramLabel = "<range_end>")
  private @Nullable ByteString end;

  @Mixin private KeyRangeOptions range = new KeyRangeOptions();

  @Option(names = "--range", description = "Delete up to <range_end> without a warning and delay.")
  private boolean rangeConfirmed;

  @Option(names = "--prev-kv", description = "Print the deleted key-values.")
  private boolean prevKv;

  DelCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws InterruptedException {
    Delete delete = request();
    context.print(context.client().kv().delete(delete));
    return 0;
  }

  Delete request() throws InterruptedException {
    Delete delete = Delete.of(range.toRange(key, end));
    if (end != null && !rangeConfirmed) {
      context.warn(
          "Warning: deleting all keys in [%s, %s) in %d seconds. Press Ctrl-C to cancel, or pass --range to skip this delay."
              .formatted(quote(key), quote(end), RANGE_DELAY.toSeconds()));
      Thread.sleep(RANGE_DELAY);
    }
    return prevKv ? delete.withPrevKv() : delete;
  }
}
