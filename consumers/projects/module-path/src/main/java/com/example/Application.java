package com.example;

import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.Kvorum;

final class Application {
  private Application() {}

  static Kvorum start() {
    return Kvorum.start();
  }

  static String putAndGet(Kvorum kvorum, String value) {
    try (KvorumClient client =
        KvorumClient.builder(kvorum.endpoints())
            .trustedCertificates(kvorum.caCertificate())
            .build()) {
      client.put("greeting", value);
      return client.get("greeting").orElseThrow().value();
    }
  }
}
