package com.example;

import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

final class StreamsStore {
  private StreamsStore() {}

  /// Writes a value to a RocksDB store, and reads it from a table file, through the block cache.
  static String putAndGet(Path directory, String value) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.table(
        "input",
        Consumed.with(Serdes.String(), Serdes.String()),
        Materialized.as(Stores.persistentKeyValueStore("store")));
    Properties config = new Properties();
    config.put(StreamsConfig.STATE_DIR_CONFIG, directory.toString());
    config.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
    try (TopologyTestDriver driver = new TopologyTestDriver(builder.build(), config)) {
      driver
          .createInputTopic("input", Serdes.String().serializer(), Serdes.String().serializer())
          .pipeInput("greeting", value);
      KeyValueStore<String, String> store = driver.getKeyValueStore("store");
      store.flush();
      return store.get("greeting");
    }
  }
}
