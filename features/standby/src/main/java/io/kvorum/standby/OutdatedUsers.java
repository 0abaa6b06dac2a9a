package io.kvorum.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.client.core.RpcException;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.StandbyRecord;
import java.util.stream.Stream;

/// Marks the standby's users as outdated, which makes all of its members refuse clients.
///
/// A standby authorizes clients with a copy of its source's users. If the source enables
/// authentication, or changes the password that the standby signs in with, that copy would admit
/// clients that the source now refuses. And the standby cannot replace it, because the source
/// refuses the standby too.
///
/// Only the leader finds that out, but all members must act on it, even after a restart during
/// which the source has died. So the mark goes through the log. It is a field of the copy itself,
/// and therefore disappears in the very step that brings the source's users. Applying that step
/// stores the rows as they are, so a build that does not know the field ends up with the same ones.
final class OutdatedUsers {
  private OutdatedUsers() {}

  static boolean isMarked(MvccStore store) {
    return store.auth(AuthState::of).status().getOutdated();
  }

  /// Returns whether the source has refused the standby's credentials, or their absence. A token
  /// that has merely expired proves nothing.
  static boolean isDenial(RpcException failure) {
    return Stream.of(
            "user name is empty",
            "user name not found",
            "authentication failed",
            "permission denied")
        .anyMatch(text -> String.valueOf(failure.getMessage()).contains("etcdserver: " + text));
  }

  /// Sets or clears the mark. A standby without a copy needs none, and a stopped one takes no
  /// steps.
  static void setMarked(boolean isOutdated, MvccStore store, StepProposer steps) {
    StandbyRecord record = steps.record();
    if (isMarked(store) == isOutdated
        || !record.hasSnapshot()
        || record.getPhase() == Phase.STOPPED) {
      return;
    }
    AuthState copy = store.auth(AuthState::of);
    StandbyStep.Auth.Builder rows = StandbyStep.Auth.newBuilder();
    add(AuthState.statusKey(), copy.status().toBuilder().setOutdated(isOutdated).build(), rows);
    copy.users().forEach(user -> add(AuthState.userKey(user.getName().toStringUtf8()), user, rows));
    copy.roles().forEach(role -> add(AuthState.roleKey(role.getName().toStringUtf8()), role, rows));
    steps.propose(StandbyStep.newBuilder().setAuth(rows));
  }

  private static void add(ByteString key, MessageLite value, StandbyStep.Auth.Builder rows) {
    rows.addRowsBuilder().setKey(key).setValue(value.toByteString());
  }
}
