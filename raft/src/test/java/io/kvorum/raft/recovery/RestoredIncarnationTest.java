package io.kvorum.raft.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RestoredIncarnationTest {
  @Test
  void memberWithoutAQuorum_meetsAnotherCluster_suspectsItsRestoreOnlyIfThatWasRestoredToo() {
    Incarnation alone = new Incarnation(5, 0);

    assertThat(alone.mayBeRestoredAlongWith(new Incarnation(6, 0))).isTrue();
    assertThat(alone.mayBeRestoredAlongWith(new Incarnation(6, 77))).isTrue();
    assertThat(alone.mayBeRestoredAlongWith(new Incarnation(0, 77))).isFalse();
    assertThat(alone.mayBeRestoredAlongWith(Incarnation.forced(77))).isFalse();
    assertThat(new Incarnation(5, 33).mayBeRestoredAlongWith(new Incarnation(6, 77))).isFalse();
  }
}
