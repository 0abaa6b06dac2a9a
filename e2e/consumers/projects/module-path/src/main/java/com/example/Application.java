package com.example;

import io.kvorum.client.KvorumClient;
import io.kvorum.client.micrometer.MicrometerCallListener;
import io.kvorum.embedded.TestCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

final class Application {
  private Application() {}

  static TestCluster start() {
    return TestCluster.start();
  }

  static String putAndGet(TestCluster kvorum, String value) {
    try (KvorumClient client =
        KvorumClient.builder(kvorum.endpoints())
            .trustedCertificates(kvorum.caCertificate())
            .callListener(new MicrometerCallListener(new SimpleMeterRegistry()))
            .build()) {
      client.put("greeting", value);
      return client.get("greeting").orElseThrow().value();
    }
  }
}
