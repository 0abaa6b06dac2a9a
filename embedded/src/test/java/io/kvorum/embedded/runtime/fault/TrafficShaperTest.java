package io.kvorum.embedded.runtime.fault;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.embedded.runtime.fault.TrafficShaper.Conditions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TrafficShaperTest {
  private static final Conditions BLOCKED = new Conditions(true, Duration.ZERO);
  private static final Conditions DELAYED = new Conditions(false, Duration.ofMillis(100));

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final TrafficShaper shaper = new TrafficShaper(channel);

  @BeforeEach
  void install() {
    channel.freezeTime();
    channel.pipeline().addFirst(shaper);
  }

  private void advanceMillis(long millis) {
    channel.advanceTimeBy(millis, MILLISECONDS);
    channel.runPendingTasks();
  }

  @Test
  void delayedWrites_timePasses_eachIsSentAfterItsOwnDelay() {
    shaper.update(DELAYED);
    channel.writeOutbound("first");
    advanceMillis(30);
    channel.writeOutbound("second");

    advanceMillis(69);
    assertThat(channel.outboundMessages()).isEmpty();
    advanceMillis(1);
    assertThat(channel.outboundMessages()).containsExactly("first");
    advanceMillis(30);
    assertThat(channel.outboundMessages()).containsExactly("first", "second");
  }

  @Test
  void delayedWrites_aboveLimit_makeChannelUnwritableUntilSent() {
    shaper.update(DELAYED);

    channel.writeOutbound(Unpooled.wrappedBuffer(new byte[TrafficShaper.MAX_HELD_BYTES + 1]));

    assertThat(channel.isWritable()).isFalse();
    advanceMillis(100);
    assertThat(channel.isWritable()).isTrue();
  }

  @Test
  void blockedConnection_dataArrives_stopsReadingUntilUnblocked() {
    shaper.update(BLOCKED);

    channel.writeInbound("first", "second");

    assertThat(channel.config().isAutoRead()).isFalse();
    assertThat(channel.inboundMessages()).isEmpty();
    shaper.update(Conditions.NORMAL);
    assertThat(channel.config().isAutoRead()).isTrue();
    assertThat(channel.inboundMessages()).containsExactly("first", "second");
  }

  @Test
  void blockedConnection_closed_releasesBuffersAndFailsWrites() {
    ByteBuf request = Unpooled.buffer().writeByte(1);
    ByteBuf response = Unpooled.buffer().writeByte(2);
    shaper.update(BLOCKED);
    channel.writeInbound(request);
    ChannelFuture write = channel.writeAndFlush(response);

    channel.close().syncUninterruptibly();

    assertThat(request.refCnt()).isZero();
    assertThat(response.refCnt()).isZero();
    assertThat(write.cause()).isNotNull();
  }
}
