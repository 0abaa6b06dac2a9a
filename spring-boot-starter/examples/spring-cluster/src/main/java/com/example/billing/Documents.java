package com.example.billing;

import io.kvorum.client.KvorumClient;
import io.kvorum.client.Permit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/// Issues documents whose numbers have neither gaps nor duplicates.
@Component
class Documents {
  private static final Logger log = LoggerFactory.getLogger(Documents.class);

  private final KvorumClient client;
  private final String instance;
  private final int pages;

  Documents(
      KvorumClient client,
      @Value("${kvorum.instance-name}") String instance,
      @Value("${billing.pages}") int pages) {
    this.client = client;
    this.instance = instance;
    this.pages = pages;
  }

  /// Issues the next document of a series, and returns its key.
  ///
  /// @param permit the exclusive right to the series
  String issue(String series, Permit permit) throws InterruptedException {
    String key = "%s/%08d".formatted(series, client.countPrefix(series + "/") + 1);
    render(key);

    // If this process was paused in the meantime, another one may have used the number.
    client.fencedBy(permit).put(key, permit.fencingToken() + " " + instance);
    return key;
  }

  /// Stands in for the real work.
  private void render(String key) throws InterruptedException {
    log.info("rendering {}", key);
    for (int page = 0; page < pages; page++) {
      Thread.sleep(100);
    }
  }
}
