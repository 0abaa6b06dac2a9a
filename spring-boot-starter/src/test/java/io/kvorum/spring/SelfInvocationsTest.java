package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SelfInvocationsTest {
  private static final Set<String> LEADER_ONLY = Set.of("job", "otherJob");

  @ParameterizedTest
  @ValueSource(
      classes = {
        Direct.class,
        MethodReference.class,
        Lambda.class,
        AnonymousClass.class,
        InSuperclass.class,
        SharedHelper.class
      })
  void callThatAnyInstanceCanReach_searched_isFound(Class<?> type) {
    assertThat(SelfInvocations.find(type, LEADER_ONLY)).get().asString().endsWith(" uses job");
  }

  @ParameterizedTest
  @ValueSource(classes = {OnOtherReferences.class, FromTheLeader.class, Overload.class})
  void callThatKeepsTheGuarantee_searched_isNotFound(Class<?> type) {
    assertThat(SelfInvocations.find(type, LEADER_ONLY)).isEmpty();
  }

  static class Jobs {
    void job() {}
  }

  static class Direct extends Jobs {
    void tick() {
      job();
    }
  }

  static class MethodReference extends Jobs {
    void configure(Executor executor) {
      executor.execute(this::job);
    }
  }

  static class Lambda extends Jobs {
    void configure(Executor executor) {
      executor.execute(() -> job());
    }
  }

  static class AnonymousClass extends Jobs {
    void configure(Executor executor) {
      executor.execute(
          new Runnable() {
            @Override
            public void run() {
              job();
            }
          });
    }
  }

  static class InSuperclass extends Direct {}

  static class SharedHelper extends Jobs {
    void otherJob() {
      helper();
    }

    void tick() {
      helper();
    }

    private void helper() {
      job();
    }
  }

  static class OnOtherReferences extends Jobs {
    private final Jobs proxy = new Jobs();

    void configure(Executor executor, Jobs parameter) {
      proxy.job();
      parameter.job();
      proxy().job();
      executor.execute(proxy::job);
      executor.execute(() -> parameter.job());
      forProxy(Jobs::job);
    }

    Jobs proxy() {
      return proxy;
    }

    void forProxy(Consumer<Jobs> action) {
      List.of(proxy).forEach(jobs -> jobs.job());
      action.accept(proxy);
    }
  }

  static class FromTheLeader extends Jobs {
    @Override
    void job() {
      super.job();
    }

    void otherJob() {
      job();
      List.of(1, 2).forEach(times -> repeat(times));
      new Runnable() {
        @Override
        public void run() {
          job();
        }
      }.run();
    }

    private void repeat(int times) {
      if (times > 0) {
        job();
        repeat(times - 1);
      }
    }
  }

  static class Overload extends Jobs {
    void tick() {
      job(this);
    }

    void job(Object argument) {}
  }
}
