package io.kvorum.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.Test;

class ThreadsTest {
  private final ThreadGroup group = Threads.newGroup("kvorum-1");
  private final ClassLoader classLoader = new ClassLoader() {};

  private <T> T callInGroup(Callable<T> task) throws Exception {
    FutureTask<T> result = new FutureTask<>(task);
    Thread thread = new Thread(group, result);
    thread.setContextClassLoader(classLoader);
    thread.start();
    return result.get();
  }

  @Test
  void factoryOfAMember_usedByAnotherThread_createsThreadsOfThatMember() throws Exception {
    ThreadFactory factory = callInGroup(() -> Threads.factory("raft"));

    Thread thread = factory.newThread(() -> {});

    assertThat(thread.getName()).isEqualTo("kvorum-1-raft");
    assertThat(thread.getThreadGroup()).isSameAs(group);
    assertThat(thread.getContextClassLoader()).isSameAs(classLoader);
    assertThat(thread.isDaemon()).isTrue();
  }

  @Test
  void poolOutsideAMemberGroup_createsThreads_keepsShortNames() {
    ThreadFactory factory = Threads.poolFactory("client");

    assertThat(factory.newThread(() -> {}).getName()).isEqualTo("client-0");
    assertThat(factory.newThread(() -> {}).getName()).isEqualTo("client-1");
  }

  @Test
  void currentMemberGroup_isPresentOnlyOnTheThreadsOfAMember() throws Exception {
    assertThat(callInGroup(Threads::currentMemberGroup)).isEqualTo(Optional.of(group));
    assertThat(Threads.currentMemberGroup()).isEmpty();
  }
}
