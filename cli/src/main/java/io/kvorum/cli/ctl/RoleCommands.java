package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.client.KeyRange;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthRoleAddResponse;
import io.kvorum.proto.etcd.AuthRoleDeleteResponse;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionResponse;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/// `role …`: shows and changes roles and their permissions.
final class RoleCommands {
  private static final List<Flag> RANGE_FLAGS =
      List.of(
          Flag.toggle("prefix", "all keys that begin with <key>"),
          Flag.toggle("from-key", "all keys from <key> on"));

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private RoleCommands() {}

  private static String onlyWord(Invocation call, String usage) {
    if (call.given().words().size() != 1) {
      throw Failure.badArguments(usage);
    }
    return call.given().words().get(0);
  }

  static Command add() {
    return new Command("role add", "<name>", "Adds a role.", List.of(), RoleCommands::add);
  }

  private static void add(Invocation call) {
    String role = onlyWord(call, "role add command requires role name as its argument");
    AuthRoleAddResponse response =
        Invocation.await(call.client().auth().addRole(Utf8.decode(role)));
    call.form().authChanged("Role " + role + " created", response, response.getHeader());
  }

  static Command delete() {
    return new Command(
        "role delete",
        "<name>",
        "Deletes a role, and takes it from all users.",
        List.of(),
        RoleCommands::delete);
  }

  private static void delete(Invocation call) {
    String role = onlyWord(call, "role delete command requires role name as its argument");
    AuthRoleDeleteResponse response =
        Invocation.await(call.client().auth().deleteRole(Utf8.decode(role)));
    call.form().authChanged("Role " + role + " deleted", response, response.getHeader());
  }

  static Command get() {
    return new Command(
        "role get", "<name>", "Shows the permissions of a role.", List.of(), RoleCommands::get);
  }

  private static void get(Invocation call) {
    String role = onlyWord(call, "role get command requires role name as its argument");
    call.form().role(role, Invocation.await(call.client().auth().role(Utf8.decode(role))));
  }

  static Command list() {
    return new Command("role list", "", "Lists the roles.", List.of(), RoleCommands::list);
  }

  private static void list(Invocation call) {
    if (!call.given().words().isEmpty()) {
      throw Failure.badArguments("role list command requires no arguments");
    }
    call.form().roles(Invocation.await(call.client().auth().roles()));
  }

  static Command grantPermission() {
    return new Command(
        "role grant-permission",
        "<name> read|write|readwrite <key> [range_end]",
        "Grants a permission to a role.",
        RANGE_FLAGS,
        RoleCommands::grantPermission);
  }

  private static void grantPermission(Invocation call) {
    List<String> words = call.given().words();
    if (words.size() < 3) {
      throw Failure.badArguments(
          "role grant command requires role name, permission type, and key [endkey] as its"
              + " argument");
    }
    KeyRange range = range(call.given(), words.subList(2, words.size()));
    Permission permission =
        Permission.newBuilder()
            .setPermType(type(words.get(1)))
            .setKey(range.key())
            .setRangeEnd(range.end())
            .build();
    String role = words.get(0);
    AuthRoleGrantPermissionResponse response =
        Invocation.await(call.client().auth().grantPermission(Utf8.decode(role), permission));
    call.form().authChanged("Role " + role + " updated", response, response.getHeader());
  }

  private static Permission.Type type(String word) {
    return switch (word.toUpperCase(Locale.ROOT)) {
      case "READ" -> Permission.Type.READ;
      case "WRITE" -> Permission.Type.WRITE;
      case "READWRITE" -> Permission.Type.READWRITE;
      default -> throw Failure.badArguments("invalid permission type: " + word);
    };
  }

  /// The keys of a permission. Those of a role need not exist, but an empty key cannot be one.
  private static KeyRange range(Given given, List<String> words) {
    boolean isPrefix = given.isOn("prefix");
    boolean isFromKey = given.isOn("from-key");
    ByteString key = RawWords.bytes(words.get(0));
    if (isPrefix && isFromKey && (key.isEmpty() || words.size() == 1)) {
      throw Failure.badArguments("--from-key and --prefix flags are mutually exclusive");
    }
    if (key.isEmpty()) {
      return isPrefix || isFromKey ? KeyRange.from(ZERO) : KeyRange.key(ZERO);
    }
    if (words.size() > 1 && (isPrefix || isFromKey)) {
      throw Failure.badArguments(
          "unexpected endkey argument with --%s flag".formatted(isPrefix ? "prefix" : "from-key"));
    }
    if (words.size() > 1) {
      return KeyRange.between(key, RawWords.bytes(words.get(1)));
    }
    return isPrefix ? KeyRange.prefix(key) : isFromKey ? KeyRange.from(key) : KeyRange.key(key);
  }

  static Command revokePermission() {
    return new Command(
        "role revoke-permission",
        "<name> <key> [range_end]",
        "Takes a permission from a role.",
        RANGE_FLAGS,
        RoleCommands::revokePermission);
  }

  private static void revokePermission(Invocation call) {
    List<String> words = call.given().words();
    if (words.size() < 2) {
      throw Failure.badArguments(
          "role revoke-permission command requires role name and key [endkey] as its argument");
    }
    String role = words.get(0);
    String key = words.get(1);
    KeyRange range = range(call.given(), words.subList(1, words.size()));
    AuthRoleRevokePermissionResponse response =
        Invocation.await(
            call.client().auth().revokePermission(Utf8.decode(role), range.key(), range.end()));
    call.form()
        .authChanged(
            "Permission of " + text(key, range.end()) + " is revoked from role " + role,
            response,
            response.getHeader());
  }

  private static String text(String key, ByteString end) {
    if (end.isEmpty()) {
      return "key " + key;
    }
    return "range ["
        + key
        + ", "
        + (end.equals(ZERO) ? "<open ended>" : end.toString(StandardCharsets.ISO_8859_1) + ")");
  }
}
