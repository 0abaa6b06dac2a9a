package io.kvorum.benchmarks.structures;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.server.admin.clients.LoadRecorder;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.ClientBudget;
import io.kvorum.server.admission.ConnectionActivity;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/// Measures what the statistics for `top` and `clients` add to a request. Each operation takes one
/// put through the tracer and the interceptor in the order that gRPC does, with an empty handler.
/// It also attaches the call's context, which gRPC does in any case.
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
@State(Scope.Thread)
@SuppressWarnings("NullAway.Init") // initialized by JMH's setup method
public class LoadRecorderBenchmark {
  /// Several times the capacity of a sketch, so a source is evicted before it recurs.
  private static final int REQUESTS = 4_096;

  private static final int FEW = 16;

  /// Where the requests come from, and what they write.
  public enum Sources {
    /// 16 clients and 16 prefixes.
    FEW_OF_BOTH,
    /// 16 clients, and a new prefix in every request.
    DISTINCT_PREFIXES,
    /// A new client and a new prefix in every request.
    ALL_DISTINCT
  }

  @Param({"FEW_OF_BOTH", "DISTINCT_PREFIXES", "ALL_DISTINCT"})
  public Sources sources;

  private final LoadRecorder recorder = new LoadRecorder(System::nanoTime);
  private final Metadata headers = new Metadata();
  private final ServerCall.Listener<PutRequest> listener = new ServerCall.Listener<>() {};
  private final ServerCallHandler<PutRequest, Object> handler = (call, metadata) -> listener;
  private final List<Client> clients = new ArrayList<>();
  private final List<PutRequest> requests = new ArrayList<>();
  private long count;

  private record Client(ConnectionActivity connection, Context context) {}

  @Setup
  public void connect() {
    ClientBudget budget = new ClientBudget(1L << 30, REQUESTS);
    Executor loop = Runnable::run;
    for (int i = 0; i < (sources == Sources.ALL_DISTINCT ? REQUESTS : FEW); i++) {
      String host = "10.0.%d.%d".formatted(i >> 8, i & 0xff);
      var connection = new ConnectionActivity(host, host + ":50000", loop, System::nanoTime);
      CallAccount account = budget.open(connection, () -> {}).openCall();
      clients.add(new Client(connection, Context.ROOT.withValue(CallAccount.KEY, account)));
    }
    for (int i = 0; i < REQUESTS; i++) {
      int prefix = sources == Sources.FEW_OF_BOTH ? i % FEW : i;
      String key = "/registry/resource-%04d/default/object-%d".formatted(prefix, i);
      requests.add(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
    }
  }

  @Benchmark
  @SuppressWarnings("NullAway") // the recorder only passes the call on to the handler
  public Object put() {
    int index = (int) (count++ % REQUESTS);
    Client client = clients.get(index % clients.size());
    client.connection().recordUserAgent("grpc-go/1.71.0");
    ServerStreamTracer tracer = recorder.newServerStreamTracer("etcdserverpb.KV/Put", headers);
    Context context = tracer.filterContext(client.context());
    Context previous = context.attach();
    ServerCall.Listener<PutRequest> call = recorder.interceptCall(null, headers, handler);
    tracer.inboundWireSize(300);
    call.onMessage(requests.get(index));
    context.detach(previous);
    tracer.outboundWireSize(30);
    tracer.streamClosed(Status.OK);
    return call;
  }

  @TearDown
  public void verify() {
    long writes =
        clients.stream().mapToLong(client -> client.connection().load().getWrites()).sum();
    if (writes != count) {
      throw new IllegalStateException(writes + " writes were counted, expected " + count);
    }
  }
}
