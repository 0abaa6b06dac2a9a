package io.kvorum.benchmarks.load;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "kubernetes",
    description = {
      "Simulates a Kubernetes API server: creates, updates, deletes, reads, lists"
          + " and watches objects. Some of them have leases.",
      "Each in-flight operation has its own prefix. Units are watch events."
    },
    sortOptions = false)
final class KubernetesCommand extends LoadCommand {
  @Option(
      names = "--objects",
      defaultValue = "1000",
      description = "maximum number of objects under each prefix (${DEFAULT-VALUE})")
  private int objects;

  @Option(
      names = "--page",
      defaultValue = "500",
      description = "objects per page when listing (${DEFAULT-VALUE})")
  private int pageSize;

  @Option(
      names = "--value-size",
      defaultValue = "256",
      description = "size of each object in bytes (${DEFAULT-VALUE})")
  private int valueSize;

  @Override
  Workload workload() {
    return new KubernetesWorkload(ValueGenerator.random(valueSize), objects, pageSize);
  }

  @Override
  String name() {
    return "kubernetes";
  }
}
