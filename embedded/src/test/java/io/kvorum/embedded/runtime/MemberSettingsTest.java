package io.kvorum.embedded.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MemberSettingsTest {
  private final MemberSettings settings = new MemberSettings();

  @Test
  void namesInOtherSpellings_set_becomeTheServersNames() {
    settings.setFlag("quota.backend.bytes", "1000");
    settings.setFlag("MAX_TXN_OPS", "7");
    settings.setFlag("archiveinterval", "3s");

    assertThat(settings.flags)
        .containsOnlyKeys("quota-backend-bytes", "max-txn-ops", "archive-interval");
  }
}
