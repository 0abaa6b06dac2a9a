package io.kvorum.server.rpc;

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
import io.kvorum.client.Endpoint;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.server.config.MemberConfig.TraceCollector;
import io.kvorum.server.rpc.RequestMarshaller.Decoded;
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

/// Sends traces of clients' calls to an OpenTelemetry collector (decision 31). A call is a span,
/// and so is each request within it. Their names and attributes are those that etcd gives them
/// ([RequestSpans]).
///
/// Thread-safe.
public final class CallTraces implements ServerInterceptor, AutoCloseable {
  /// How long a member that stops waits for the collector to take the last spans.
  private static final long LAST_SPANS_SECONDS = 1;

  private static final double MILLION = 1_000_000;

  /// The codes of calls that have failed through no fault of the client.
  private static final Set<Status.Code> FAULTS =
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

  /// Is set in the context of calls that are traced.
  private static final Context.Key<Spans> CURRENT = Context.key("kvorum-spans");

  private final ManagedChannel channel;
  private final SdkTracerProvider provider;
  private final Tracer tracer;

  private CallTraces(ManagedChannel channel, SdkTracerProvider provider) {
    this.channel = channel;
    this.provider = provider;
    this.tracer = provider.get("io.kvorum.server");
  }

  /// Starts to send spans to a collector, which need not run yet.
  @SuppressWarnings("deprecation") // the exporter's own channel rejects names with underscores
  public static CallTraces to(TraceCollector collector) {
    ResourceBuilder member =
        Resource.getDefault().toBuilder().put("service.name", collector.serviceName());
    if (!collector.instanceId().isEmpty()) {
      member = member.put("service.instance.id", collector.instanceId());
    }
    ManagedChannel channel =
        Endpoint.parse("http://" + collector.address(), false).newPlaintextChannel();
    OtlpGrpcSpanExporter exporter =
        OtlpGrpcSpanExporter.builder()
            .setChannel(channel)
            .setMeterProvider(MeterProvider.noop()) // not that of the program around the member
            .build();
    return new CallTraces(
        channel,
        SdkTracerProvider.builder()
            .setResource(member.build())
            .setSampler(
                Sampler.parentBased(
                    Sampler.traceIdRatioBased(collector.samplesPerMillion() / MILLION)))
            .addSpanProcessor(BatchSpanProcessor.builder(exporter).build())
            .build());
  }

  /// The spans of one call: its own, and those of requests that are not answered yet, in the order
  /// in which they came.
  private record Spans(Span call, Queue<Span> requests) {
    /// The span of the request that is served. Only keep-alives can be open at the same time, and
    /// they are answered in order.
    Span current() {
      Span first = requests.peek();
      return first == null ? call : first;
    }

    void answered(Object answer) {
      switch (answer) {
        case LeaseGrantResponse granted -> {
          current().setAttribute("id", granted.getID()); // the member may have chosen it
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

    /// Ends all spans. A second end has no effect.
    void end(Status status) {
      requests.forEach(Span::end);
      call.setAttribute("rpc.response.status_code", status.getCode().name());
      if (FAULTS.contains(status.getCode())) {
        call.setStatus(StatusCode.ERROR, String.valueOf(status.getDescription()));
      }
      call.end();
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Span span = begin(call, headers);
    if (!span.isRecording()) {
      return next.startCall(call, headers);
    }
    Spans spans = new Spans(span, new ConcurrentLinkedQueue<>());
    ServerCall<Q, A> traced =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(A answer) {
            spans.answered(answer);
            super.sendMessage(answer);
          }

          @Override
          public void close(Status status, Metadata trailers) {
            spans.end(status);
            super.close(status, trailers);
          }
        };
    String method = call.getMethodDescriptor().getFullMethodName();
    Context context = Context.current().withValue(CURRENT, spans);
    return new SimpleForwardingServerCallListener<>(
        Contexts.interceptCall(context, traced, headers, next)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof Decoded.Message(var request, var chargedBytes)) {
          RequestSpans.of(method, request, name -> within(span, name))
              .map(SpanBuilder::startSpan)
              .ifPresent(
                  begun -> {
                    if (request instanceof WatchRequest) {
                      begun.end(); // a watcher may live for months, and nobody would see its span
                    } else {
                      spans.requests().add(begun);
                    }
                  });
        }
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        spans.end(Status.CANCELLED);
        super.onCancel();
      }
    };
  }

  private Span begin(ServerCall<?, ?> call, Metadata headers) {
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

  private SpanBuilder within(Span call, String name) {
    return tracer.spanBuilder(name).setParent(io.opentelemetry.context.Context.root().with(call));
  }

  /// Wraps `commands`, so that traces show how long requests wait for the log.
  public Writes.Commands around(Writes.Commands commands) {
    return (requester, command, loop, callback) -> {
      @Nullable Spans spans = CURRENT.get();
      Span request = spans == null ? Span.getInvalid() : spans.current();
      request.addEvent("Send raft proposal");
      commands.submit(
          requester,
          command,
          loop,
          new Proposals.Callback() {
            @Override
            public void applied(ApplyResult result) {
              request.addEvent("Receive raft result");
              callback.applied(result);
            }

            @Override
            public void failed(ProposalFailure failure) {
              callback.failed(failure);
            }
          });
    };
  }

  /// Sends the spans that have ended, and stops.
  @Override
  public void close() {
    provider.shutdown().join(LAST_SPANS_SECONDS, TimeUnit.SECONDS);
    channel.shutdownNow();
  }
}
