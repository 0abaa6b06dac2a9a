package io.kvorum.adoption;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.adoption.proto.EtcdEntry;
import io.kvorum.adoption.proto.EtcdRequest;
import io.kvorum.adoption.proto.EtcdRequestEnvelope;
import io.kvorum.adoption.proto.EtcdRoles;
import io.kvorum.adoption.proto.WalRecord;
import io.kvorum.adoption.proto.WalState;
import io.kvorum.backup.BackupContents;
import io.kvorum.common.Threads;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.workload.Client;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;

/// Stands in for the etcd members of one site. Each runs on etcd's real files, which is why this
/// class is in the package that reads them, and serves transactions that add and list keys.
///
/// Every transaction elects the member with the latest log, and copies that log to a quorum or
/// more. Nothing is ever applied to the databases.
public final class SimulatedEtcd {
  private final List<Instance> instances = new ArrayList<>();
  private long term;
  private long firstClusterId;

  /// A member that has opened its files.
  private final class Instance {
    final SimulatedProcess process = SimulatedProcess.current();
    final BooleanSupplier isCutOff;
    final Path walFile;
    final WalSummary wal;
    final List<KeyValue> storedKeys = new ArrayList<>();
    final long storedRevision;
    final long voters;
    List<WalSummary.WalEntry> entries = new ArrayList<>();

    Instance(Path member, BooleanSupplier isCutOff) throws IOException, DataDirectoryException {
      this.isCutOff = isCutOff;
      this.walFile = member.resolve("wal").resolve(EtcdWal.FIRST_FILE);
      try (EtcdWal log = EtcdWal.open(List.of(walFile));
          EtcdMember files = EtcdMember.open(member.resolve("snap"), log)) {
        wal = log.summary();
        log.forEachEntryAfter(wal.snapshot().id().index(), entries::add);
        new BackupContents(files.database().file()).forEachEvent(it -> storedKeys.add(it.getKv()));
        storedRevision = files.database().file().latestRevision();
        voters = wal.snapshot().voters().size();
      }
    }

    /// The first cluster has the ID that its flags yield, as if etcd had bootstrapped it.
    long clusterId() {
      if (firstClusterId == 0) {
        firstClusterId = wal.clusterId();
      }
      return wal.clusterId() == firstClusterId
          ? MemberIds.computeClusterId(wal.snapshot().voters().stream().map(MemberId::new).toList())
          : wal.clusterId();
    }

    EntryId last() {
      return entries.isEmpty() ? wal.snapshot().id() : entries.getLast().id();
    }

    boolean canVoteFor(Instance other) {
      return process.isAlive()
          && !isCutOff.getAsBoolean()
          && clusterId() == other.clusterId()
          && wal.snapshot().equals(other.wal.snapshot())
          && wal.snapshot().voters().contains(wal.memberId());
    }

    /// Replaces the entries in a single step, so that a member cannot be killed halfway.
    void store(List<WalSummary.WalEntry> next) {
      entries = next;
      WalSummary.Snapshot base = wal.snapshot();
      WalEncoder file = new WalEncoder(new MemberId(wal.memberId()), clusterId());
      file.addSnapshot(
          base.id(),
          EtcdRoles.newBuilder()
              .addAllVoters(base.voters())
              .addAllLearners(base.learners())
              .build());
      file.addState(WalState.newBuilder().setTerm(last().term()).setCommitIndex(base.id().index()));
      for (WalSummary.WalEntry entry : entries) {
        var data = EtcdEntry.newBuilder().setTerm(entry.id().term()).setIndex(entry.id().index());
        file.add(WalRecord.Type.ENTRY, data.setPayload(entry.payload()).build().toByteString());
      }
      process.host().disk().overwrite(walFile, file.bytes().toByteArray());
    }

    RangeResponse read() throws IOException {
      RangeResponse.Builder keys = RangeResponse.newBuilder().addAllKvs(storedKeys);
      long revision = storedRevision;
      for (WalSummary.WalEntry entry : entries) {
        if (!entry.payload().isEmpty()) {
          keys.addKvsBuilder()
              .setModRevision(++revision)
              .setKey(EtcdRequest.parseFrom(entry.payload()).getPut().getKey());
        }
      }
      return keys.build();
    }
  }

  /// Starts a member, which exits unless etcd's files are in place.
  public SimulatedProcess start(SimulatedHost host, Path dataDirectory, BooleanSupplier isCutOff) {
    SimulatedProcess process = host.newProcess();
    process.start(
        "etcd",
        () -> {
          try {
            instances.add(new Instance(dataDirectory.resolve("member"), isCutOff));
            serve(instances.getLast());
          } catch (IOException | DataDirectoryException e) {
            Scheduler.current().timeline().record("etcd exited", e::toString);
            process.kill();
          }
        });
    return process;
  }

  private void serve(Instance self) throws IOException {
    EventLoopGroup loop =
        new SingleThreadIoEventLoop(null, Threads.factory("etcd"), NioIoHandler.newFactory());
    NettyServerBuilder.forAddress(new InetSocketAddress(self.process.host().address(), Client.PORT))
        .bossEventLoopGroup(loop)
        .workerEventLoopGroup(loop)
        .channelType(NioServerSocketChannel.class)
        .directExecutor()
        .addService(
            new AuthGrpc.AuthImplBase() {
              @Override
              public void authenticate(
                  AuthenticateRequest request, StreamObserver<AuthenticateResponse> out) {
                out.onNext(AuthenticateResponse.newBuilder().setToken("any").build());
                out.onCompleted();
              }
            })
        .addService(
            new KVGrpc.KVImplBase() {
              @Override
              public void txn(TxnRequest request, StreamObserver<TxnResponse> out) {
                try {
                  RangeResponse keys = execute(self, request.getSuccess(0));
                  out.onNext(
                      TxnResponse.newBuilder()
                          .addResponses(ResponseOp.newBuilder().setResponseRange(keys))
                          .build());
                  out.onCompleted();
                } catch (IOException e) {
                  out.onError(Status.ABORTED.withCause(e).asException());
                }
              }
            })
        .build()
        .start();
  }

  private RangeResponse execute(Instance self, RequestOp operation) throws IOException {
    List<Instance> quorum = instances.stream().filter(it -> it.canVoteFor(self)).toList();
    if (!quorum.contains(self) || quorum.size() <= self.voters / 2) {
      throw new IOException("no leader");
    }
    Instance leader = Collections.max(quorum, Comparator.comparing(Instance::last));
    term = Math.max(term, leader.last().term()) + 1;
    EtcdRequestEnvelope.Builder envelope = EtcdRequestEnvelope.newBuilder();
    envelope
        .getHeaderBuilder()
        .setUser(ByteString.copyFromUtf8("root"))
        .setAuthRevision(Integer.MAX_VALUE);
    EtcdRequest put = EtcdRequest.newBuilder().setPut(operation.getRequestPut()).build();
    ByteString payload =
        operation.hasRequestPut()
            ? put.toByteString().concat(envelope.build().toByteString())
            : ByteString.EMPTY;
    List<WalSummary.WalEntry> entries = new ArrayList<>(leader.entries);
    entries.add(
        new WalSummary.WalEntry(new EntryId(term, leader.last().index() + 1), false, payload));
    List<Instance> copies =
        quorum.stream().filter(it -> it.equals(self) || Scheduler.current().chance(0.7)).toList();
    copies.forEach(instance -> instance.store(entries));
    if (copies.size() <= self.voters / 2) {
      throw new IOException("the entry has not reached a quorum");
    }
    return self.read();
  }
}
