package io.kvorum.server.pipeline;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;

/// Records reported metrics for assertions.
public final class FakeCallRecorder implements CallRecorder {
  public final Set<String> methods = new ConcurrentSkipListSet<>();
  public final List<String> events = new CopyOnWriteArrayList<>();

  @Override
  public MethodRecorder forMethod(String type, String service, String method) {
    methods.add(service + "/" + method + " " + type);
    return new MethodRecorder() {
      @Override
      public void recordStarted() {
        events.add(method + " started");
      }

      @Override
      public void recordMessageReceived() {
        events.add(method + " received");
      }

      @Override
      public void recordMessageSent() {
        events.add(method + " sent");
      }

      @Override
      public void recordHandled(String code, long nanos) {
        events.add(method + " handled " + code);
      }
    };
  }
}
