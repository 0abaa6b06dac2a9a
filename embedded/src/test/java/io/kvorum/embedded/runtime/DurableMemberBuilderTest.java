package io.kvorum.embedded.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DurableMemberBuilderTest {
  private final DurableMemberBuilder builder = new DurableMemberBuilder();

  @Test
  void noRetention_flagsDerived_compactsAfterAnHour() {
    assertThat(builder.flags()).containsEntry("auto-compaction-retention", "1h0m0s");
  }

  @Test
  void revisionMode_flagsDerived_hasNoDuration() {
    builder.set("auto-compaction-mode", "revision");

    assertThat(builder.flags()).doesNotContainKey("auto-compaction-retention");
  }
}
