package io.kvorum.replica.command;

/// A newer program has written something that this one does not understand: a command in the log, a
/// stored record or a feature level. If the member ignored it, its state would diverge from that of
/// the others, so it stops.
public final class ProgramOutdated extends RuntimeException {
  public ProgramOutdated(String message) {
    super(message);
  }
}
