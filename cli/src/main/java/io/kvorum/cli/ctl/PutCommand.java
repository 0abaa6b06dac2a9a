package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.ctl.HexIds.LeaseIdConverter;
import io.kvorum.client.core.Put;
import io.kvorum.proto.etcd.PutRequest;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "put", description = "Set a key's value.")
final class PutCommand implements Callable<Integer> {
  private final CommandContext context;

  @Parameters(index = "0")
  private ByteString key = ByteString.EMPTY;

  @Parameters(index = "1", arity = "0..1", description = "Read from stdin if omitted.")
  private @Nullable ByteString value;

  @Option(
      names = "--lease",
      paramLabel = "<id>",
      converter = LeaseIdConverter.class,
      description = "Attach the key to this lease.")
  private long lease;

  @Option(names = "--prev-kv", description = "Print the previous key-value.")
  private boolean prevKv;

  @Option(names = "--ignore-value", description = "Keep the current value.")
  private boolean ignoreValue;

  @Option(names = "--ignore-lease", description = "Keep the current lease.")
  private boolean ignoreLease;

  PutCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    Put put = request();
    context.print(context.client().kv().put(put));
    return 0;
  }

  Put request() throws IOException {
    if (ignoreValue && value != null) {
      throw CommandException.badArguments("<value> and --ignore-value are mutually exclusive");
    }
    return new Put(
        PutRequest.newBuilder()
            .setKey(key)
            .setValue(ignoreValue ? ByteString.EMPTY : value())
            .setLease(lease)
            .setPrevKv(prevKv)
            .setIgnoreValue(ignoreValue)
            .setIgnoreLease(ignoreLease)
            .build());
  }

  private ByteString value() throws IOException {
    if (value != null) {
      return value;
    }
    ByteString input = ByteString.readFrom(context.host().in());
    if (input.isEmpty()) {
      throw CommandException.badArguments("pass the value as an argument or on stdin");
    }
    return input;
  }
}
