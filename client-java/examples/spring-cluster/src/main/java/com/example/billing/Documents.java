package com.example.billing;

import io.kvorum.client.KvorumClient;
import io.kvorum.client.Permit;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/// Issues documents whose numbers have neither gaps nor duplicates.
@Component
class Documents {
  private static final Duration RENDERING_TIME = Duration.ofMillis(500);

  private final KvorumClient client;
  private final String instance;

  Documents(KvorumClient client, @Value("${kvorum.instance-name}") String instance) {
    this.client = client;
    this.instance = instance;
  }

  /// Issues the next document of a series, and returns its key.
  ///
  /// @param permit the exclusive right to the series
  String issue(String series, Permit permit) throws InterruptedException {
    String key = "%s/%08d".formatted(series, client.count(series + "/") + 1);
    Thread.sleep(RENDERING_TIME); // stands in for the real work

    // If this process was paused in the meantime, another one may have used the number.
    client.fencedBy(permit).put(key, permit.fencingToken() + " " + instance);
    return key;
  }
}
