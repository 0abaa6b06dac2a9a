package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.FlagSyntax;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Finds commands by their names. A name may be shortened as long as it matches only one command.
final class Commands {
  static final List<String> NAMES =
      List.of(
          "get",
          "put",
          "del",
          "txn",
          "compaction",
          "watch",
          "lease grant",
          "lease revoke",
          "lease timetolive",
          "lease list",
          "lease keep-alive",
          "member list",
          "member add",
          "member remove",
          "member update",
          "member promote",
          "endpoint health",
          "endpoint status",
          "endpoint hashkv",
          "alarm list",
          "alarm disarm",
          "auth enable",
          "auth disable",
          "auth status",
          "user add",
          "user delete",
          "user get",
          "user list",
          "user passwd",
          "user grant-role",
          "user revoke-role",
          "role add",
          "role delete",
          "role get",
          "role list",
          "role grant-permission",
          "role revoke-permission",
          "defrag",
          "snapshot save",
          "move-leader",
          "downgrade validate",
          "downgrade enable",
          "downgrade cancel",
          "make-mirror",
          "check perf",
          "check datascale",
          "lock",
          "elect",
          "leave",
          "mirror",
          "version",
          "completion");

  /// The commands that etcdctl does not have. They cannot be shortened, so that they never hide one
  /// of etcdctl's.
  private static final List<String> OURS = List.of("leave", "mirror");

  private Commands() {}

  /// Creates one command without the others, so that the JVM does not have to load their classes.
  static Command named(String name) {
    return switch (name) {
      case "get" -> GetCommand.command();
      case "put" -> PutCommand.command();
      case "del" -> DelCommand.command();
      case "txn" -> TxnCommand.command();
      case "compaction" -> CompactionCommand.command();
      case "watch" -> WatchCommand.command();
      case "lease grant" -> LeaseCommands.grant();
      case "lease revoke" -> LeaseCommands.revoke();
      case "lease timetolive" -> LeaseCommands.timeToLive();
      case "lease list" -> LeaseCommands.list();
      case "lease keep-alive" -> LeaseCommands.keepAlive();
      case "member list" -> MemberCommands.list();
      case "member add" -> MemberCommands.add();
      case "member remove" -> MemberCommands.remove();
      case "member update" -> MemberCommands.update();
      case "member promote" -> MemberCommands.promote();
      case "endpoint health" -> EndpointCommands.health();
      case "endpoint status" -> EndpointCommands.status();
      case "endpoint hashkv" -> EndpointCommands.hashKv();
      case "alarm list" -> AlarmCommands.list();
      case "alarm disarm" -> AlarmCommands.disarm();
      case "auth enable" -> AuthCommands.enable();
      case "auth disable" -> AuthCommands.disable();
      case "auth status" -> AuthCommands.status();
      case "user add" -> UserCommands.add();
      case "user delete" -> UserCommands.delete();
      case "user get" -> UserCommands.get();
      case "user list" -> UserCommands.list();
      case "user passwd" -> UserCommands.changePassword();
      case "user grant-role" -> UserCommands.grantRole();
      case "user revoke-role" -> UserCommands.revokeRole();
      case "role add" -> RoleCommands.add();
      case "role delete" -> RoleCommands.delete();
      case "role get" -> RoleCommands.get();
      case "role list" -> RoleCommands.list();
      case "role grant-permission" -> RoleCommands.grantPermission();
      case "role revoke-permission" -> RoleCommands.revokePermission();
      case "defrag" -> DefragCommand.command();
      case "snapshot save" -> SnapshotCommand.save();
      case "move-leader" -> MoveLeaderCommand.command();
      case "downgrade validate" -> DowngradeCommands.validate();
      case "downgrade enable" -> DowngradeCommands.enable();
      case "downgrade cancel" -> DowngradeCommands.cancel();
      case "make-mirror" -> MakeMirrorCommand.command();
      case "check perf" -> CheckCommands.perf();
      case "check datascale" -> CheckCommands.dataScale();
      case "lock" -> LockCommand.command();
      case "elect" -> ElectCommand.command();
      case "leave" -> LeaveCommand.command();
      case "mirror" -> MirrorCommand.command();
      case "version" -> VersionCommand.command();
      case "completion" -> CompletionCommand.command();
      default -> throw new IllegalArgumentException("no command " + name);
    };
  }

  /// The command that a command line names.
  ///
  /// @param name the name of a command; the name of a family, if the second word is missing or
  ///   unknown; or empty
  /// @param arguments the command line without the words of the name
  record Found(String name, List<String> arguments) {
    boolean isCommand() {
      return NAMES.contains(name);
    }
  }

  static Found find(List<String> arguments, List<Flag> flags) {
    Found found = new Found("", arguments);
    while (!found.isCommand()) {
      int at = FlagSyntax.firstWord(found.arguments(), flags);
      Optional<String> longer =
          at < 0 ? Optional.empty() : longer(found.name(), found.arguments().get(at));
      if (longer.isEmpty()) {
        return found;
      }
      List<String> rest = new ArrayList<>(found.arguments());
      rest.remove(at);
      found = new Found(longer.get(), rest);
    }
    return found;
  }

  /// Returns the name that consists of `name` and the next word. `word` is this word or its
  /// beginning.
  private static Optional<String> longer(String name, String word) {
    String start = name.isEmpty() ? "" : name + " ";
    List<String> candidates = new ArrayList<>();
    for (String command : NAMES) {
      if (OURS.contains(command)
          ? command.equals(start + word)
          : command.startsWith(start + word)) {
        int end = command.indexOf(' ', start.length());
        String candidate = end < 0 ? command : command.substring(0, end);
        if (candidate.length() == start.length() + word.length()) {
          return Optional.of(candidate);
        }
        if (!candidates.contains(candidate)) {
          candidates.add(candidate);
        }
      }
    }
    return candidates.size() == 1 ? Optional.of(candidates.get(0)) : Optional.empty();
  }
}
