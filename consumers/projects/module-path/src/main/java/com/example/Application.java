package com.example;

import io.kvorum.embedded.Kvorum;

final class Application {
  private Application() {}

  static Kvorum start() {
    return Kvorum.start();
  }
}
