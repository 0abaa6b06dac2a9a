package io.kvorum.spring.inherited;

import io.kvorum.spring.LeaderOnly;

/// Has a method that a proxy in another package cannot override.
public class BaseJob {
  @LeaderOnly
  void run() {}
}
