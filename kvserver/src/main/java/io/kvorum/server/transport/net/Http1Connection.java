package io.kvorum.server.transport.net;

import io.kvorum.raft.peer.RequestTarget;
import io.kvorum.server.admission.Refusals;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves an HTTP/1 connection, handling its requests sequentially and in order.
///
/// Messages are read on demand: one body chunk at a time, and at most one request ahead. This
/// applies TCP backpressure to a client that pipelines requests without reading the responses,
/// while still detecting disconnects. Confined to the connection's event loop.
public final class Http1Connection extends SimpleChannelInboundHandler<HttpObject> {
  private static final Logger LOG = LoggerFactory.getLogger(Http1Connection.class);
  private static final int MAX_LINE_BYTES = 8 << 10;
  private static final int MAX_HEADER_BYTES = 32 << 10;
  private static final int MAX_CHUNK_BYTES = 8 << 10;

  /// A connection that is waiting on its client is closed after this long without reads or writes.
  /// Longer than any probe or scrape interval, so those connections stay open.
  private static final int IDLE_TIMEOUT_SECONDS = 180;

  private final HttpExchange.ListenerContext listenerContext;
  private final ConnectionAdmitter admitter;
  private @Nullable ActiveExchange current; // null between requests
  private @Nullable HttpRequest pipelined;
  private boolean isReading;
  private boolean isClosing;

  private Http1Connection(
      HttpExchange.ListenerContext listenerContext, ConnectionAdmitter admitter) {
    this.listenerContext = listenerContext;
    this.admitter = admitter;
  }

  public static void addTo(
      ChannelPipeline pipeline,
      HttpExchange.ListenerContext listenerContext,
      ConnectionAdmitter admitter) {
    pipeline.channel().config().setAutoRead(false);
    Http1MemoryTracker memoryTracker =
        new Http1MemoryTracker(
            ConnectionAdmitter.getAccount(pipeline.channel()), MAX_LINE_BYTES + MAX_HEADER_BYTES);
    pipeline.addLast(
        new IdleStateHandler(true, 0, 0, IDLE_TIMEOUT_SECONDS, TimeUnit.SECONDS),
        memoryTracker,
        new HttpServerCodec(
            RequestTarget.decoderConfig()
                .setMaxInitialLineLength(MAX_LINE_BYTES)
                .setMaxHeaderSize(MAX_HEADER_BYTES)
                .setMaxChunkSize(MAX_CHUNK_BYTES)),
        memoryTracker.afterDecoder(),
        new FlowControlHandler(),
        new HttpServerKeepAliveHandler(),
        new Http1Connection(listenerContext, admitter));
  }

  /// Closes the connection after the current exchange, or immediately if there is none.
  public static void closeWhenDone(ChannelHandlerContext context) {
    ((Http1Connection) context.handler()).closeGracefully(context);
  }

  private void closeGracefully(ChannelHandlerContext context) {
    isClosing = true;
    if (current == null || (current.isResponseSent && !current.isLastResponse)) {
      closeNow(context);
    }
  }

  private static void closeNow(ChannelHandlerContext context) {
    var unused = context.close();
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    readNext(context);
  }

  /// Requests the next message from Netty.
  private void readNext(ChannelHandlerContext context) {
    if (!isReading && context.channel().isActive()) {
      isReading = true;
      context.read();
    }
  }

  /// Requests more input if the last read did not complete a message, because `FlowControlHandler`
  /// does not do so automatically.
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (isReading) {
      context.read();
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
    isReading = false;
    if (message instanceof HttpRequest head) {
      if (current == null) {
        start(context, head);
      } else {
        pipelined = head;
      }
    } else if (message instanceof HttpContent content && current != null) {
      current.add(content);
    }
  }

  private void start(ChannelHandlerContext context, HttpRequest head) {
    admitter.clearPending(context.channel());
    ActiveExchange next = new ActiveExchange(context, head);
    current = next;
    readNext(context);
    next.exchange.start();
  }

  /// The exchange in progress.
  private final class ActiveExchange implements HttpExchange.Transport {
    private final ChannelHandlerContext context;
    private final boolean supportsChunked;
    private final HttpExchange exchange;
    private boolean isResponseSent;
    private boolean
        isLastResponse; // Netty's keep-alive handler closes the connection after the response

    ActiveExchange(ChannelHandlerContext context, HttpRequest head) {
      this.context = context;
      this.supportsChunked = head.protocolVersion().isKeepAliveDefault(); // HTTP/1.1 or later
      this.exchange = new HttpExchange(listenerContext, head, this);
    }

    void add(HttpContent chunk) {
      if (chunk.decoderResult().isFailure()) {
        exchange.reject(HttpExchange.BAD_REQUEST);
        return;
      }
      exchange.body().add(chunk.content(), chunk instanceof LastHttpContent);
      if (exchange.body().isComplete()) {
        completeIfDone();
        Http1Connection.this.readNext(context);
      }
    }

    private void completeIfDone() {
      if (!isResponseSent || !exchange.body().isComplete() || isLastResponse) {
        return;
      }
      exchange.onClosed();
      current = null;
      HttpRequest next = pipelined;
      pipelined = null;
      if (isClosing) {
        closeNow(context);
      } else if (next != null) {
        start(context, next);
      }
    }

    @Override
    public ChannelHandlerContext context() {
      return context;
    }

    @Override
    public ChannelFuture write(HttpObject message) {
      return message instanceof HttpResponse head
              && head.status().codeClass() != HttpStatusClass.INFORMATIONAL
          ? writeHead(head)
          : context.writeAndFlush(message);
    }

    @Override
    public boolean isChunked() {
      return supportsChunked && context.pipeline().get(WebSocketBridge.class) == null;
    }

    @Override
    public ChannelFuture writeUnframed(ByteBuf bytes) {
      // A write from the codec's context starts at the next handler, which bypasses the codec.
      ChannelHandlerContext codec = context.pipeline().context(HttpServerCodec.class);
      if (codec == null) { // the connection has closed
        bytes.release();
        return context.newFailedFuture(new ClosedChannelException());
      }
      return codec.writeAndFlush(bytes);
    }

    private ChannelFuture writeHead(HttpResponse head) {
      if (isClosing) {
        HttpUtil.setKeepAlive(head, false);
      }
      if (supportsChunked && !HttpUtil.isContentLengthSet(head)) {
        HttpUtil.setTransferEncodingChunked(head, true);
      }
      ChannelFuture writeFuture = context.writeAndFlush(head);
      isLastResponse = !HttpUtil.isKeepAlive(head);
      return writeFuture;
    }

    @Override
    public void requestRead() {
      Http1Connection.this.readNext(context);
    }

    @Override
    public void onResponseSent() {
      isResponseSent = true;
      completeIfDone();
    }

    @Override
    public void forceClose() {
      LingeringCloseHandler.closeNow(context.channel());
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof IdleStateEvent && current == null) {
      closeNow(context);
    } else if (event instanceof IdleStateEvent
        && current != null
        && current.exchange.isWaitingForClient()) {
      ConnectionAdmitter.refuse(context.channel(), Refusals.Reason.STALLED);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (current != null) {
      current.exchange.onClosed();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    // Connection resets and undecodable input are client errors and are not logged.
    if (!(cause instanceof IOException || cause instanceof DecoderException)) {
      LOG.atWarn().setCause(cause).log("unexpected error on HTTP connection");
    }
    closeNow(context);
  }
}
