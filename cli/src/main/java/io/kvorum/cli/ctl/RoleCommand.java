package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.KeyRangeOptions;
import io.kvorum.client.core.AuthClient;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.auth.Permission;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(name = "role", description = "Manage roles and their permissions.")
record RoleCommand(CommandContext context) {
  enum PermissionType {
    READ,
    WRITE,
    READWRITE
  }

  @Command(description = "Add a role.")
  void add(@Parameters(paramLabel = "<name>") String name) {
    context.print(auth().addRole(name), "Role " + name + " created");
  }

  @Command(description = "Delete a role and revoke it from all users.")
  void delete(@Parameters(paramLabel = "<name>") String name) {
    context.print(auth().deleteRole(name), "Role " + name + " deleted");
  }

  @Command(description = "Show a role's permissions.")
  void get(@Parameters(paramLabel = "<name>") String name) {
    context.print(auth().role(name), "Role " + name);
  }

  @Command(description = "List all roles.")
  void list() {
    context.print(auth().roles());
  }

  @Command(name = "grant-permission", description = "Grant a permission to a role.")
  void grantPermission(
      @Parameters(paramLabel = "<name>") String name,
      @Parameters(paramLabel = "read|write|readwrite") PermissionType type,
      @Parameters(paramLabel = "<key>") ByteString key,
      @Parameters(paramLabel = "<range_end>", arity = "0..1") @Nullable ByteString end,
      @Mixin KeyRangeOptions options) {
    RequestRange range = range(options, key, end);
    Permission permission =
        Permission.newBuilder()
            .setPermType(Permission.Type.valueOf(type.name()))
            .setKey(range.key())
            .setRangeEnd(range.end())
            .build();
    context.print(auth().grantPermission(name, permission), "Role " + name + " updated");
  }

  @Command(name = "revoke-permission", description = "Revoke a permission from a role.")
  void revokePermission(
      @Parameters(paramLabel = "<name>") String name,
      @Parameters(paramLabel = "<key>") ByteString key,
      @Parameters(paramLabel = "<range_end>", arity = "0..1") @Nullable ByteString end,
      @Mixin KeyRangeOptions options) {
    RequestRange range = range(options, key, end);
    context.print(
        auth().revokePermission(name, range.key(), range.end()),
        "Permission of " + describe(key.toStringUtf8(), range) + " is revoked from role " + name);
  }

  /// The API does not allow an empty key, so etcdctl substitutes the smallest key and ignores the
  /// range end.
  private static RequestRange range(
      KeyRangeOptions options, ByteString key, @Nullable ByteString end) {
    RequestRange range = options.toRange(key, end);
    return range.key().isEmpty() ? RequestRange.key("\0") : range;
  }

  private static String describe(String key, RequestRange range) {
    if (range.end().isEmpty()) {
      return "key " + key;
    }
    boolean openEnded = range.equals(RequestRange.from(range.key()));
    return "range [" + key + ", " + (openEnded ? "<open ended>" : range.end().toStringUtf8() + ")");
  }

  private AuthClient auth() {
    return context.client().auth();
  }
}
