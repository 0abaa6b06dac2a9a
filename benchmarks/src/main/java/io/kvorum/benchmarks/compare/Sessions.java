package io.kvorum.benchmarks.compare;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Clients that each keep a lease alive, and count it as lost when etcd's Go client would: if the
/// server says that it has expired, or if no keep-alive has been acknowledged for a whole TTL.
///
/// A client stays with its member, and renews three times per TTL. The methods must be called by
/// one thread.
final class Sessions implements AutoCloseable {
  private static final int RENEWALS_PER_TTL = 3;

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final List<Session> sessions = new ArrayList<>();
  private final Duration ttl;

  /// @param ttl whole seconds
  Sessions(Duration ttl) {
    this.ttl = ttl;
  }

  /// Grants `count` leases on a member, and spreads their keep-alives evenly over time.
  void open(Channel member, int count) {
    long periodNanos = ttl.toNanos() / RENEWALS_PER_TTL;
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(ttl.toSeconds()).build();
    for (int i = 0; i < count; i++) {
      long lease =
          LeaseGrpc.newBlockingStub(member)
              .withWaitForReady()
              .withDeadlineAfter(ttl)
              .leaseGrant(grant)
              .getID();
      Session session = new Session(member, lease);
      sessions.add(session);
      var _ =
          timer.scheduleAtFixedRate(
              session::renew, periodNanos * i / count, periodNanos, TimeUnit.NANOSECONDS);
    }
  }

  /// Returns how many leases have been lost so far.
  long lost() {
    return sessions.stream().filter(Session::isLost).count();
  }

  @Override
  public void close() {
    timer.close();
    sessions.forEach(Session::cancel);
  }

  private final class Session extends ClientCall.Listener<LeaseKeepAliveResponse> {
    private final Channel member;
    private final LeaseKeepAliveRequest request;
    private ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;
    private boolean isStreamClosed;
    private long renewedNanos = System.nanoTime();
    private boolean isLost;

    Session(Channel member, long lease) {
      this.member = member;
      this.request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
      this.stream = openStream(member);
    }

    private ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> openStream(Channel channel) {
      var call = channel.newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
      call.start(this, new Metadata());
      call.request(Integer.MAX_VALUE);
      return call;
    }

    synchronized void renew() {
      if (isStreamClosed) {
        isStreamClosed = false;
        stream = openStream(member);
      }
      stream.sendMessage(request);
    }

    synchronized boolean isLost() {
      return isLost || System.nanoTime() - renewedNanos > ttl.toNanos();
    }

    synchronized void cancel() {
      stream.cancel("the benchmark has ended", null);
    }

    @Override
    public synchronized void onMessage(LeaseKeepAliveResponse response) {
      isLost = isLost() || response.getTTL() <= 0;
      renewedNanos = System.nanoTime();
    }

    @Override
    public synchronized void onClose(Status status, Metadata trailers) {
      isStreamClosed = true;
    }
  }
}
