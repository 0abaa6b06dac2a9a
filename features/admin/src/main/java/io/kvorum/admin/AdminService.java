package io.kvorum.admin;

import io.grpc.stub.StreamObserver;
import io.kvorum.admin.clients.ClientInspector;
import io.kvorum.admin.clients.LoadRecorder;
import io.kvorum.admin.doctor.Doctor;
import io.kvorum.admin.inspect.Purger;
import io.kvorum.admin.inspect.StoreInspector;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.ClientsRequest;
import io.kvorum.proto.admin.ClientsResponse;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.DisconnectRequest;
import io.kvorum.proto.admin.DisconnectResponse;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.HistoryUsageRequest;
import io.kvorum.proto.admin.HistoryUsageResponse;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.LeasesResponse;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RevisionsResponse;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.SearchResponse;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ShowResponse;
import io.kvorum.proto.admin.TopRequest;
import io.kvorum.proto.admin.TopResponse;
import io.kvorum.server.config.GeneralSettings;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.pipeline.ServiceContext;
import java.time.InstantSource;
import java.util.Random;

/// The `kvorum.v1.Admin` service. Its methods run on the call's event loop.
final class AdminService extends AdminGrpc.AdminImplBase {
  private final StoreInspector store;
  private final Purger purger;
  private final ClientInspector clients;
  private final Doctor doctor;

  AdminService(MemberContext member, LoadRecorder load) {
    ServiceContext context = member.pipeline();
    MemberConfig config = member.config();
    this.doctor = new Doctor(member, InstantSource.system());
    this.store =
        new StoreInspector(
            context,
            InstantSource.system(),
            doctor::hasClockDrift,
            config.requestSizes(),
            config.get(GeneralSettings.MAX_TXN_OPS));
    this.purger = new Purger(member);
    this.clients =
        new ClientInspector(
            context,
            member.log().broadcaster(),
            load,
            member.clients().ledger()::connections,
            member.clients().watches(),
            new Random());
  }

  @Override
  public void revisions(RevisionsRequest request, StreamObserver<RevisionsResponse> observer) {
    store.revisions(request, observer);
  }

  @Override
  public void show(ShowRequest request, StreamObserver<ShowResponse> observer) {
    store.show(request, observer);
  }

  @Override
  public void list(ListRequest request, StreamObserver<ListResponse> observer) {
    store.list(request, observer);
  }

  @Override
  public void search(SearchRequest request, StreamObserver<SearchResponse> observer) {
    store.search(request, observer);
  }

  @Override
  public void leases(LeasesRequest request, StreamObserver<LeasesResponse> observer) {
    store.leases(request, observer);
  }

  @Override
  public void locks(LocksRequest request, StreamObserver<LocksResponse> observer) {
    store.locks(request, observer);
  }

  @Override
  public void top(TopRequest request, StreamObserver<TopResponse> observer) {
    clients.top(request, observer);
  }

  @Override
  public void clients(ClientsRequest request, StreamObserver<ClientsResponse> observer) {
    clients.clients(request, observer);
  }

  @Override
  public void disconnect(DisconnectRequest request, StreamObserver<DisconnectResponse> observer) {
    clients.disconnect(request, observer);
  }

  @Override
  public void doctor(DoctorRequest request, StreamObserver<DoctorResponse> observer) {
    doctor.examine(request, observer);
  }

  @Override
  public void history(HistoryRequest request, StreamObserver<HistoryResponse> observer) {
    store.history(request, observer);
  }

  @Override
  public void diff(DiffRequest request, StreamObserver<DiffResponse> observer) {
    store.diff(request, observer);
  }

  @Override
  public void rollback(RollbackRequest request, StreamObserver<RollbackResponse> observer) {
    store.rollback(request, observer);
  }

  @Override
  public void historyUsage(
      HistoryUsageRequest request, StreamObserver<HistoryUsageResponse> observer) {
    store.historyUsage(request, observer);
  }

  @Override
  public void purge(PurgeRequest request, StreamObserver<PurgeResponse> observer) {
    purger.purge(request, observer);
  }
}
