package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.coordination.LeaderObserver;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "elect", description = "Campaign in a leader election, or observe it.")
final class ElectCommand implements Runnable {
  private final CommandContext context;

  @Parameters(index = "0")
  private ByteString name = ByteString.EMPTY;

  @Parameters(index = "1", arity = "0..1", description = "The value to publish when elected.")
  private @Nullable ByteString proposal;

  @Option(
      names = {"-l", "--listen"},
      description = "Print each leader instead of campaigning.")
  private boolean listen;

  ElectCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    if (listen == (proposal != null)) {
      throw CommandException.badArguments("pass either <proposal> or --listen");
    }
    if (proposal == null) {
      observe();
    } else {
      LockHolder.run(
          context, name, proposal, LockHolder.DEFAULT_TTL, LockHolder::holdUntilInterrupted);
    }
  }

  private void observe() {
    LeaderObserver leaderObserver = new LeaderObserver(context.clientWithoutTimeout(), name);
    CompletableFuture<Void> interrupted = context.host().trapSignals().get();
    while (await(CompletableFuture.anyOf(interrupted, leaderObserver.next()))
        instanceof RangeResponse leader) {
      if (leader.getKvsCount() > 0) {
        context.printer().print(leader.toBuilder().clearCount().build()); // as etcdctl does
        context.host().out().flush();
      }
    }
  }
}
