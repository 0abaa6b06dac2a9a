package io.kvorum.server.pipeline;

import static io.kvorum.server.config.ObservabilitySettings.DISTRIBUTED_TRACING_ADDRESS;
import static io.kvorum.server.config.ObservabilitySettings.DISTRIBUTED_TRACING_INSTANCE_ID;
import static io.kvorum.server.config.ObservabilitySettings.DISTRIBUTED_TRACING_SAMPLING_RATE;
import static io.kvorum.server.config.ObservabilitySettings.DISTRIBUTED_TRACING_SERVICE_NAME;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.client.core.Endpoint;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.pipeline.RequestMarshaller.Decoded;
import io.opentelemetry.api.metrics.MeterProvider;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.resources.ResourceBuilder;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.net.InetSocketAddress;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Exports traces of client calls to an OpenTelemetry collector (decision 12). Each call gets a
/// span, with a child span per request. Span names and attributes match etcd's (see
/// [RequestSpans]).
///
/// Thread-safe.
public final class TracingInterceptor implements ServerInterceptor, AutoCloseable {
  /// How long shutdown waits for pending spans to be exported.
  private static final long FLUSH_TIMEOUT_SECONDS = 1;

  private static final double MILLION = 1_000_000;

  /// Status codes that indicate a server-side error.
  private static final Set<Status.Code> SERVER_ERROR_CODES =
      Set.of(
          Status.Code.UNKNOWN,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.UNIMPLEMENTED,
          Status.Code.INTERNAL,
          Status.Code.UNAVAILABLE,
          Status.Code.DATA_LOSS);

  private static final TextMapGetter<Metadata> HEADERS =
      (headers, name) ->
          headers == null
              ? null
              : headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));

  /// Present only in the context of sampled calls.
  private static final Context.Key<CallSpans> CURRENT = Context.key("kvorum-spans");

  private final ManagedChannel channel;
  private final SdkTracerProvider provider;
  private final Tracer tracer;

  private TracingInterceptor(ManagedChannel channel, SdkTracerProvider provider) {
    this.channel = channel;
    this.provider = provider;
    this.tracer = provider.get("io.kvorum.server");
  }

  /// Starts exporting to a collector, which does not have to be reachable yet.
  @SuppressWarnings("deprecation") // the exporter's own channel rejects names with underscores
  public static TracingInterceptor create(MemberConfig config) {
    ResourceBuilder resource =
        Resource.getDefault().toBuilder()
            .put("service.name", config.get(DISTRIBUTED_TRACING_SERVICE_NAME));
    String instanceId = config.get(DISTRIBUTED_TRACING_INSTANCE_ID);
    if (!instanceId.isEmpty()) {
      resource = resource.put("service.instance.id", instanceId);
    }
    ManagedChannel channel =
        Endpoint.parse("http://" + config.get(DISTRIBUTED_TRACING_ADDRESS), false)
            .newPlaintextChannel();
    OtlpGrpcSpanExporter exporter =
        OtlpGrpcSpanExporter.builder()
            .setChannel(channel)
            .setMeterProvider(MeterProvider.noop()) // not the embedding application's provider
            .build();
    return new TracingInterceptor(
        channel,
        SdkTracerProvider.builder()
            .setResource(resource.build())
            .setSampler(
                Sampler.parentBased(
                    Sampler.traceIdRatioBased(
                        config.get(DISTRIBUTED_TRACING_SAMPLING_RATE) / MILLION)))
            .addSpanProcessor(BatchSpanProcessor.builder(exporter).build())
            .build());
  }

  /// The span of a call and the spans of its in-flight requests, in arrival order.
  private record CallSpans(Span call, Queue<Span> requests) {
    /// Returns the span of the request being served. Only keep-alives can be in flight
    /// concurrently, and they complete in order.
    Span current() {
      Span first = requests.peek();
      return first == null ? call : first;
    }

    void onResponse(Object message) {
      switch (message) {
        case LeaseGrantResponse grantResponse -> {
          current().setAttribute("id", grantResponse.getID()); // the ID may be server-assigned
        }
        case LeaseKeepAliveResponse response -> {
          Span oldest = requests.poll();
          if (oldest != null) {
            oldest.end();
          }
        }
        default -> {}
      }
    }

    /// Ends all spans. Idempotent.
    void end(Status status) {
      requests.forEach(Span::end);
      call.setAttribute("rpc.response.status_code", status.getCode().name());
      if (SERVER_ERROR_CODES.contains(status.getCode())) {
        call.setStatus(StatusCode.ERROR, String.valueOf(status.getDescription()));
      }
      call.end();
    }
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    Span span = startServerSpan(call, headers);
    if (!span.isRecording()) {
      return next.startCall(call, headers);
    }
    CallSpans callSpans = new CallSpans(span, new ConcurrentLinkedQueue<>());
    ServerCall<ReqT, RespT> tracedCall =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(RespT response) {
            callSpans.onResponse(response);
            super.sendMessage(response);
          }

          @Override
          public void close(Status status, Metadata trailers) {
            callSpans.end(status);
            super.close(status, trailers);
          }
        };
    String method = call.getMethodDescriptor().getFullMethodName();
    Context context = Context.current().withValue(CURRENT, callSpans);
    return new SimpleForwardingServerCallListener<>(
        Contexts.interceptCall(context, tracedCall, headers, next)) {
      @Override
      public void onMessage(ReqT message) {
        if (message instanceof Decoded.Message(var request, var chargedBytes)) {
          RequestSpans.of(method, request, name -> childSpan(span, name))
              .map(SpanBuilder::startSpan)
              .ifPresent(child -> {
                if (request instanceof WatchRequest) {
                  child.end(); // a watcher can live for months, and open spans are not exported
                } else {
                  callSpans.requests().add(child);
                }
              });
        }
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        callSpans.end(Status.CANCELLED);
        super.onCancel();
      }
    };
  }

  private Span startServerSpan(ServerCall<?, ?> call, Metadata headers) {
    String method = call.getMethodDescriptor().getFullMethodName();
    SpanBuilder span =
        tracer
            .spanBuilder(method)
            .setParent(
                W3CTraceContextPropagator.getInstance()
                    .extract(io.opentelemetry.context.Context.root(), headers, HEADERS))
            .setSpanKind(SpanKind.SERVER)
            .setAttribute("rpc.system.name", "grpc")
            .setAttribute("rpc.method", method);
    if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)
        instanceof InetSocketAddress local) {
      span =
          span.setAttribute("server.address", local.getHostString())
              .setAttribute("server.port", local.getPort());
    }
    return span.startSpan();
  }

  private SpanBuilder childSpan(Span call, String name) {
    return tracer.spanBuilder(name).setParent(io.opentelemetry.context.Context.root().with(call));
  }

  /// Decorates `submitter` with span events that show the time spent in Raft.
  public WriteExecutor.Submitter instrument(WriteExecutor.Submitter submitter) {
    return (principal, command, loop, callback) -> {
      @Nullable CallSpans callSpans = CURRENT.get();
      Span request = callSpans == null ? Span.getInvalid() : callSpans.current();
      request.addEvent("Send raft proposal");
      submitter.submit(
          principal,
          command,
          loop,
          new ProposalTracker.Callback() {
            @Override
            public void onApplied(ApplyResult result) {
              request.addEvent("Receive raft result");
              callback.onApplied(result);
            }

            @Override
            public void onFailed(ProposalFailure failure) {
              callback.onFailed(failure);
            }
          });
    };
  }

  /// Flushes finished spans and shuts down the exporter.
  @Override
  public void close() {
    provider.shutdown().join(FLUSH_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    channel.shutdownNow();
  }
}
