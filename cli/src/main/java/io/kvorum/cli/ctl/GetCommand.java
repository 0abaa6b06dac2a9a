package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.command.KeyRangeOptions;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.cli.output.OutputFormat;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "get", description = "Get a key or a range of keys.")
final class GetCommand implements Runnable {
  private enum Order {
    ASCEND,
    DESCEND
  }

  private enum SortBy {
    KEY(SortTarget.KEY),
    CREATE(SortTarget.CREATE),
    MODIFY(SortTarget.MOD),
    VALUE(SortTarget.VALUE),
    VERSION(SortTarget.VERSION);

    private final SortTarget target;

    SortBy(SortTarget target) {
      this.target = target;
    }
  }

  private final CommandContext context;

  @Parameters(index = "0")
  private ByteString key = ByteString.EMPTY;

  @Parameters(index = "1", arity = "0..1", paramLabel = "<range_end>")
  private @Nullable ByteString end;

  @Mixin private KeyRangeOptions range = new KeyRangeOptions();
  @Mixin private ConsistencyOption consistency = new ConsistencyOption();

  @Option(names = "--limit", description = "Return at most this many keys.")
  private long limit;

  @Option(names = "--rev", description = "Read at this revision, time or age.")
  private RevisionArgument revision = RevisionArgument.none();

  @Option(names = "--order", description = "Sort order: ASCEND or DESCEND.")
  private @Nullable Order order;

  @Option(
      names = "--sort-by",
      paramLabel = "<field>",
      description = "Sort by KEY (default), CREATE, MODIFY, VALUE or VERSION.")
  private SortBy sortBy = SortBy.KEY;

  @Option(names = "--keys-only", description = "Omit the values.")
  private boolean keysOnly;

  @Option(names = "--count-only", description = "Return only the count. Requires -w fields.")
  private boolean countOnly;

  @Option(names = "--print-value-only", description = "Omit the keys. Requires -w simple.")
  private boolean valuesOnly;

  @Option(names = "--stream", description = "Receive the response in chunks.")
  private boolean stream;

  @Option(
      names = "--min-create-rev",
      paramLabel = "<revision>",
      description = "Minimum create revision.")
  private long minCreateRevision;

  @Option(
      names = "--max-create-rev",
      paramLabel = "<revision>",
      description = "Maximum create revision.")
  private long maxCreateRevision;

  @Option(names = "--min-mod-rev", paramLabel = "<revision>", description = "Minimum mod revision.")
  private long minModRevision;

  @Option(names = "--max-mod-rev", paramLabel = "<revision>", description = "Maximum mod revision.")
  private long maxModRevision;

  GetCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    Get get = request();
    if (countOnly && context.format() != OutputFormat.FIELDS) {
      throw CommandException.badArguments("--count-only requires --write-out=fields");
    }
    if (valuesOnly && context.format() != OutputFormat.SIMPLE) {
      throw CommandException.badArguments("--print-value-only requires --write-out=simple");
    }
    KvClient kv = context.client().kv();
    RangeResponse response = await(stream ? kv.getStreamed(get) : kv.get(get));
    if (valuesOnly) {
      context.printer().printValues(response);
    } else {
      context.printer().print(response);
    }
  }

  Get request() {
    if (keysOnly && countOnly) {
      throw CommandException.badArguments("--keys-only and --count-only are mutually exclusive");
    }
    requireOrdered("create-rev", minCreateRevision, maxCreateRevision);
    requireOrdered("mod-rev", minModRevision, maxModRevision);
    RequestRange keys = range.toRange(key, end);
    return new Get(
        RangeRequest.newBuilder()
            .setKey(keys.key())
            .setRangeEnd(keys.end())
            .setLimit(limit)
            .setRevision(Math.max(0, revision.resolve(context::client)))
            .setSerializable(consistency.isSerializable())
            .setSortTarget(sortBy.target)
            .setSortOrder(order == null ? SortOrder.NONE : SortOrder.valueOf(order.name()))
            .setKeysOnly(keysOnly)
            .setCountOnly(countOnly)
            .setMinCreateRevision(Math.max(0, minCreateRevision))
            .setMaxCreateRevision(Math.max(0, maxCreateRevision))
            .setMinModRevision(Math.max(0, minModRevision))
            .setMaxModRevision(Math.max(0, maxModRevision))
            .build());
  }

  private static void requireOrdered(String option, long min, long max) {
    if (max > 0 && min > max) {
      throw new CommandException(
          ExitCode.UNSUPPORTED, "--min-" + option + " is greater than --max-" + option);
    }
  }
}
