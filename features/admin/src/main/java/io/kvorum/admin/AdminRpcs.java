package io.kvorum.admin;

import static io.kvorum.server.audit.KeyOperation.key;
import static io.kvorum.server.audit.KeyOperation.prefix;
import static io.kvorum.server.rpc.AuditPolicy.ALWAYS;
import static io.kvorum.server.rpc.AuditPolicy.IF_DENIED;
import static io.kvorum.server.rpc.AuditPolicy.WITH_WRITES;
import static io.kvorum.server.rpc.MethodAuthPolicy.ANY_USER;
import static io.kvorum.server.rpc.MethodAuthPolicy.ON_READ;
import static io.kvorum.server.rpc.MethodAuthPolicy.ROOT;
import static io.kvorum.server.rpc.MethodAuthPolicy.ROOT_MUTATION;
import static io.kvorum.server.rpc.RpcTable.Trait.CRITICAL;
import static io.kvorum.server.rpc.RpcTable.Trait.IN_ANY_STATE;
import static io.kvorum.server.rpc.RpcTable.Trait.NO_QUORUM;
import static io.kvorum.server.rpc.RpcTable.Trait.ON_LEARNER;
import static io.kvorum.server.rpc.RpcTable.Trait.WITHOUT_USERS;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DisconnectRequest;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.KeySpan;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.server.audit.AuditDetails;
import io.kvorum.server.audit.KeyOperation;
import io.kvorum.server.audit.KeyOperation.Kind;
import io.kvorum.server.rpc.RpcTable;
import java.util.ArrayList;
import java.util.List;

/// Who may call each method of the admin API, and what the audit log records of it.
final class AdminRpcs {
  private AdminRpcs() {}

  static RpcTable.Service rows() {
    var admin = new RpcTable.Service("kvorum.v1.Admin", "/kvorum/v1/", AdminRpcs::audit);
    admin.add("Revisions", "revisions", ANY_USER, IF_DENIED);
    admin.add("Show", "show", ON_READ, ALWAYS);
    admin.add("List", "list", ON_READ, IF_DENIED);
    admin.add("Search", "search", ON_READ, ALWAYS);
    admin.add("Leases", "leases", ON_READ, IF_DENIED);
    admin.add("Locks", "locks", ON_READ, IF_DENIED);
    admin.add("History", "history", ON_READ, ALWAYS);
    admin.add("Diff", "diff", ON_READ, ALWAYS);
    admin.add("Rollback", "rollback", ON_READ, WITH_WRITES);
    admin.add("HistoryUsage", "historyusage", ROOT, IF_DENIED);
    admin.add("Purge", "purge", ROOT_MUTATION, ALWAYS);
    admin.add("Top", "top", ROOT, IF_DENIED, NO_QUORUM);
    admin.add("Clients", "clients", ROOT, ALWAYS, NO_QUORUM);
    admin.add("Disconnect", "disconnect", ROOT_MUTATION, ALWAYS);
    admin.add(
        "Doctor", "doctor", ON_READ, IF_DENIED, ON_LEARNER, CRITICAL, IN_ANY_STATE, WITHOUT_USERS);
    return admin;
  }

  private static AuditDetails audit(MessageLite request) {
    return switch (request) {
      case ShowRequest show ->
          read(key(Kind.READ, show.getKey()), show.getValues().getRevealSecrets());
      case ListRequest list -> read(prefix(Kind.READ, list.getPrefix()), false);
      case SearchRequest search ->
          read(
              search.hasSpan()
                  ? span(Kind.READ, search.getSpan())
                  : prefix(Kind.READ, search.getPrefix()),
              search.getRevealSecrets());
      case HistoryRequest history ->
          read(selected(Kind.READ, history.getSelector()), history.getValues().getRevealSecrets());
      case DiffRequest diff ->
          read(selected(Kind.READ, diff.getSelector()), diff.getValues().getRevealSecrets());
      case RollbackRequest rollback -> rollback(rollback);
      case PurgeRequest purge -> AuditDetails.NONE.with("to_revision", purge.getRevision());
      case DisconnectRequest disconnect when disconnect.getId() != 0 ->
          AuditDetails.NONE.with("connection", Long.toHexString(disconnect.getId()));
      case DoctorRequest doctor when !doctor.getName().isEmpty() ->
          AuditDetails.NONE.with("user", doctor.getName());
      default -> AuditDetails.NONE;
    };
  }

  private static AuditDetails read(List<KeyOperation> keys, boolean revealsSecrets) {
    var details = new AuditDetails(keys, List.of(), /* isOrdinaryRead= */ !revealsSecrets);
    return revealsSecrets ? details.with("reveal_secrets", true) : details;
  }

  private static AuditDetails rollback(RollbackRequest request) {
    var details =
        new AuditDetails(selected(Kind.ROLLBACK, request.getSelector()), List.of(), false);
    if (request.getTo().hasRevision()) {
      details = details.with("to_revision", request.getTo().getRevision());
    }
    return details.with("dry_run", request.getDryRun());
  }

  /// Describes a selector for the audit log, which knows only keys, ranges, and prefixes. A glob or
  /// a namespace is therefore listed as a prefix that contains wildcards.
  private static List<KeyOperation> selected(Kind kind, KeySelector selector) {
    List<KeyOperation> operations = new ArrayList<>();
    selector.getKeysList().forEach(key -> operations.addAll(key(kind, key)));
    selector.getPrefixesList().forEach(prefix -> operations.addAll(prefix(kind, prefix)));
    selector.getSpansList().forEach(span -> operations.addAll(span(kind, span)));
    selector.getGlobsList().forEach(glob -> operations.addAll(prefix(kind, glob)));
    for (String name : selector.getNamespacesList()) {
      operations.addAll(prefix(kind, ByteString.copyFromUtf8("/registry/*/" + name + "/")));
    }
    return operations;
  }

  private static List<KeyOperation> span(Kind kind, KeySpan span) {
    return List.of(
        new KeyOperation(kind, span.getKey(), span.getRangeEnd(), /* isPrefix= */ false));
  }
}
