package io.kvorum.server.lifecycle;

/// Advice for an operator whose member cannot continue. A member rarely knows how its peers are
/// doing, so each remedy states its condition, and none deletes anything (decision 20).
public final class Remedies {
  private static final String REJOIN =
      "stop this member, move its data and log directories away, remove this member from the"
          + " cluster if it is listed, and start it with --join=URL of a serving member in place of"
          + " its --initial-cluster flags";

  private static final String FORCE =
      "--force-new-cluster (which is ignored if its last start had that flag too)";

  /// For a cluster that may have lost its quorum.
  public static final String RECOVER_QUORUM =
      "if the quorum is lost for good, stop all members and start the one with the most recent data"
          + " that is readable with "
          + FORCE
          + ", or restore a backup";

  /// For a member that has lost data.
  public static final String REPLACE_MEMBER =
      "if the other members have a quorum, " + REJOIN + "; " + RECOVER_QUORUM;

  /// For a member that has lost its log, but may still have its database.
  static final String RECOVER_DATABASE =
      REPLACE_MEMBER
          + "; if no member has a usable log, 'kvorum snapshot save FILE --data-dir=DIR"
          + " --without-log' makes a backup of this member's database, which may lack the latest"
          + " writes";

  /// For a member whose data is intact, but does not go with that of its peers.
  public static final String CHOOSE_DATA =
      "its data has not been changed. If the other members are serving the data that you want, "
          + REJOIN
          + ". To keep this member's data instead, stop the others, and either put their original"
          + " volumes back or, if this member's files are readable, start it with "
          + FORCE;

  /// For members that share no version of the peer protocol. `doctor` on a peer with an older build
  /// has no such advice, but quotes this member's status, which therefore keeps it.
  public static final String UPGRADE_AT_ONCE =
      "a rolling upgrade between these builds is not possible, so stop all members once, and start"
          + " them with the newer build on their existing data directories";

  private Remedies() {}
}
