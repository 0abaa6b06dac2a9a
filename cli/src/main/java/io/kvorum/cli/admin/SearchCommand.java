package io.kvorum.cli.admin;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.proto.admin.Excerpt;
import io.kvorum.proto.admin.SearchMatch;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.SearchResponse;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "search", description = "Find text in keys and values.")
final class SearchCommand implements Runnable {
  private final CommandContext context;

  @Parameters(index = "0")
  private String text = "";

  @Mixin private KeyArguments keys = new KeyArguments("--rev");

  @Option(
      names = {"-E", "--regex"},
      description = "Treat <text> as a regular expression in RE2 syntax.")
  private boolean regex;

  @Option(
      names = {"-i", "--ignore-case"},
      description = "Match regardless of case.")
  private boolean ignoreCase;

  @Option(names = "--keys-only", description = "Do not search the values, which is faster.")
  private boolean keysOnly;

  @Option(names = "--values-only", description = "Do not search the keys.")
  private boolean valuesOnly;

  @Option(names = "--rev", description = "Search at this revision, time or age.")
  private RevisionArgument revision = RevisionArgument.none();

  @Option(names = "--limit", description = "Show at most this many keys (default: 100; 0 for all).")
  private long limit = 100;

  @Mixin private SecretsOption secrets = new SecretsOption();

  SearchCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    SearchRequest.Builder request =
        SearchRequest.newBuilder()
            .setPattern(text)
            .setRegex(regex)
            .setIgnoreCase(ignoreCase)
            .setScope(scope())
            .setAt(revision.selector())
            .setLimit(limit)
            .setSkipSlow(true)
            .setRevealSecrets(secrets.reveals());
    keys.span().ifPresent(request::setSpan);
    AdminSession session = new AdminSession(context);
    TextTable table = new TextTable(context::println, ">REVISION", "KEY", "MATCH IN VALUE");
    AtomicLong skipped = new AtomicLong();
    SearchResponse last =
        session.printStream(
            AdminClient::search,
            request.build(),
            response -> {
              response.getMatchesList().forEach(match -> add(table, match));
              skipped.addAndGet(
                  response.getMatchesList().stream().filter(SearchMatch::getTimedOut).count());
              table.flush();
            });
    if (last.getMore()) {
      context.warn("There are more matches. Use --limit 0 to see them all.");
    } else if (table.isEmpty() && !session.printer().isJson()) {
      context.warn(
          keys.singleKey().isEmpty() ? "No matches." : "No matches. For a prefix, add --prefix.");
    }
    if (skipped.get() > 0) {
      throw new CommandException(
          Humanize.count(skipped.get(), "key") + " took too long to search; use a simpler pattern");
    }
  }

  private SearchRequest.Scope scope() {
    if (keysOnly && valuesOnly) {
      throw CommandException.badArguments("--keys-only and --values-only are mutually exclusive");
    }
    if (keysOnly) {
      return SearchRequest.Scope.KEYS_ONLY;
    }
    return valuesOnly ? SearchRequest.Scope.VALUES_ONLY : SearchRequest.Scope.KEYS_AND_VALUES;
  }

  private static void add(TextTable table, SearchMatch match) {
    Excerpt excerpt = match.getExcerpt();
    table.add(
        match.getModRevision(),
        Escaping.key(match.getKey()),
        match.getTimedOut()
            ? "(not searched)"
            : Escaping.text(
                (excerpt.getBefore() + excerpt.getMatch() + excerpt.getAfter()).strip()));
  }
}
