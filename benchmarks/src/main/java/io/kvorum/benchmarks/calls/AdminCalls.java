package io.kvorum.benchmarks.calls;

import static io.kvorum.benchmarks.calls.Call.Scope.SERIAL;
import static io.kvorum.benchmarks.calls.Check.SUCCESS;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.ClientsRequest;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryUsageRequest;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.TopRequest;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// The calls of Kvorum's admin API that change nothing. etcd has no counterpart.
record AdminCalls(Store store, Store.Revisions revisions) {
  List<Call> calls() {
    RevisionSelector past =
        RevisionSelector.newBuilder().setRevision(revisions.beforeSingle()).build();
    KeySelector quiet = KeySelector.newBuilder().addPrefixes(store.quiet.first()).build();
    ByteString hot = store.hot.first();
    return List.of(
        call(
            "Revisions",
            AdminGrpc.getRevisionsMethod(),
            _ ->
                RevisionsRequest.newBuilder()
                    .addSelectors(RevisionSelector.newBuilder().setAgeMillis(1_000))
                    .build()),
        call(
            "Show",
            AdminGrpc.getShowMethod(),
            random -> ShowRequest.newBuilder().setKey(store.objects.anyKey(random)).build()),
        call(
            "List of 100 directories",
            AdminGrpc.getListMethod(),
            _ ->
                ListRequest.newBuilder()
                    .setPrefix(store.objects.first())
                    .setSeparator(ByteString.copyFromUtf8("/"))
                    .setLimit(100)
                    .build()),
        call(
            "Search of the hot keys",
            AdminGrpc.getSearchMethod(),
            _ -> SearchRequest.newBuilder().setPrefix(hot).setPattern("absent").build()),
        call("Leases", AdminGrpc.getLeasesMethod(), _ -> LeasesRequest.getDefaultInstance()),
        call("Locks", AdminGrpc.getLocksMethod(), _ -> LocksRequest.getDefaultInstance()),
        call(
            "History of one hot key",
            AdminGrpc.getHistoryMethod(),
            random ->
                HistoryRequest.newBuilder()
                    .setSelector(KeySelector.newBuilder().addKeys(store.hot.anyKey(random)))
                    .build()),
        call(
            "History of a quiet prefix",
            AdminGrpc.getHistoryMethod(),
            _ -> HistoryRequest.newBuilder().setSelector(quiet).build()),
        call(
            "Diff of a quiet prefix",
            AdminGrpc.getDiffMethod(),
            _ -> DiffRequest.newBuilder().setSelector(quiet).setFrom(past).build()),
        call(
            "Rollback of a quiet prefix, dry run",
            AdminGrpc.getRollbackMethod(),
            _ ->
                RollbackRequest.newBuilder()
                    .setSelector(quiet)
                    .setTo(past)
                    .setDryRun(true)
                    .build()),
        call(
            "HistoryUsage",
            AdminGrpc.getHistoryUsageMethod(),
            _ -> HistoryUsageRequest.getDefaultInstance()),
        call("Top", AdminGrpc.getTopMethod(), _ -> TopRequest.getDefaultInstance()),
        call("Clients", AdminGrpc.getClientsMethod(), _ -> ClientsRequest.getDefaultInstance()),
        call("Doctor", AdminGrpc.getDoctorMethod(), _ -> DoctorRequest.getDefaultInstance()));
  }

  private static <Q extends Message, R extends Message> Call call(
      String name, MethodDescriptor<Q, R> method, Function<RandomGenerator, Q> request) {
    return Call.of(
        name,
        SERIAL,
        SUCCESS,
        (client, random) -> client.callForAll(method, request.apply(random)));
  }
}
