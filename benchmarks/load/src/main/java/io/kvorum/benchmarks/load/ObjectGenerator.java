package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Generates values that look and compress like pods in Kubernetes' protobuf encoding.
///
/// As in a real cluster, each value is a replica of one of many applications. All applications
/// share Kubernetes' vocabulary, but have their own names, images and environment variables. The
/// replicas of an application differ in their UIDs, timestamps, addresses and container IDs, so
/// generating a value takes only a copy and a few hundred random digits.
public final class ObjectGenerator implements ValueGenerator {
  private static final int APPLICATIONS = 500;

  /// In a template, stands for a hexadecimal digit that is chosen anew for every value.
  private static final String DIGIT = "#";

  private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
  private static final String UID = "########-####-####-####-############";
  private static final String TIME = "\b######\u0010\0";
  private static final List<String> WORDS =
      List.of(
          """
          api auth backend billing broker cache catalog checkout client cluster config database \
          endpoint events export frontend gateway host index ingest kafka level limit log metrics \
          orders password payments pool port proxy queue redis region retry search secret service \
          session shard storage timeout token tracing url user version worker\
          """
              .split(" ", -1));

  private final List<Template> templates;

  /// Creates a generator whose applications have sizes from `minSize` to `maxSize`, inclusive.
  public ObjectGenerator(int minSize, int maxSize) {
    SplittableRandom random = new SplittableRandom(minSize);
    templates =
        Stream.generate(() -> new Template(random.nextInt(minSize, maxSize + 1), random))
            .limit(APPLICATIONS)
            .toList();
  }

  @Override
  public ByteString next(SplittableRandom random) {
    return templates.get(random.nextInt(APPLICATIONS)).newReplica(random);
  }

  /// The pod of one application, with as many containers as fit.
  private static final class Template {
    private final byte[] bytes;
    private final int[] digitOffsets;

    Template(int size, SplittableRandom random) {
      String application = name(random);
      StringBuilder pod = new StringBuilder("k8s\0").append(metadata(application, random));
      while (pod.length() < size) {
        pod.append(container(application, random));
      }
      bytes = Arrays.copyOf(pod.toString().getBytes(StandardCharsets.ISO_8859_1), size);
      digitOffsets = IntStream.range(0, size).filter(i -> bytes[i] == DIGIT.charAt(0)).toArray();
    }

    ByteString newReplica(SplittableRandom random) {
      byte[] value = bytes.clone();
      long bits = 0;
      for (int i = 0; i < digitOffsets.length; i++) {
        bits = i % 16 == 0 ? random.nextLong() : bits >>> 4;
        value[digitOffsets[i]] = HEX[(int) bits & 15];
      }
      return UnsafeByteOperations.unsafeWrap(value);
    }
  }

  private static String metadata(String application, SplittableRandom random) {
    String hash = hex(10, random);
    String replicaSet = application + "-" + hash;
    return message(
        message("v1", "Pod"),
        message(replicaSet + "-#####", replicaSet + "-", name(random), UID, TIME),
        message("app.kubernetes.io/name", application),
        message("app.kubernetes.io/instance", application),
        message("pod-template-hash", hash),
        message("ReplicaSet", replicaSet, hex(32, random), "apps/v1"),
        message("kube-controller-manager", "Update", "v1", TIME, "FieldsV1"),
        message("Running", "ip-10-0-##-###.ec2.internal", "10.0.##.###", "Burstable"),
        message("Initialized", "True", TIME),
        message("Ready", "True", TIME),
        message("ContainersReady", "True", TIME),
        message("PodScheduled", "True", TIME));
  }

  /// Returns a container's spec, its entry in `managedFields`, and its status.
  private static String container(String application, SplittableRandom random) {
    String name = name(random);
    String image = "registry.example.com/" + application + "/" + name;
    String tag = image + ":v1." + random.nextInt(40) + "." + random.nextInt(10);
    StringBuilder spec =
        new StringBuilder(message(name, tag, "IfNotPresent", "/dev/termination-log"));
    StringBuilder managed = new StringBuilder(managedField(name, "\"f:image\":{},\"f:env\""));
    for (int i = random.nextInt(12, 24); i > 0; i--) {
      String variable = name(random).replace('-', '_').toUpperCase(Locale.ROOT);
      if (random.nextInt(3) == 0) {
        spec.append(message(variable, word(random) + "." + application + ".svc.cluster.local"));
        managed.append(managedField(variable, "\"f:value\""));
      } else {
        spec.append(message(variable, message(message(application + "-config"), variable)));
        managed.append(
            managedField(variable, "\"f:valueFrom\":{\".\":{},\"f:configMapKeyRef\":{}}"));
      }
    }
    spec.append(message("kube-api-access-#####", "/var/run/secrets/kubernetes.io/serviceaccount"));
    String status =
        message(
            name,
            TIME,
            tag,
            image + "@sha256:" + hex(64, random),
            "containerd://" + DIGIT.repeat(64));
    return message(spec.toString(), managed.toString(), status);
  }

  private static String managedField(String name, String fields) {
    return "\"k:{\\\"name\\\":\\\"" + name + "\\\"}\":{\".\":{},\"f:name\":{}," + fields + ":{}},";
  }

  /// Encodes length-delimited protobuf fields, with one character per byte.
  private static String message(String... fields) {
    StringBuilder message = new StringBuilder();
    for (int i = 0; i < fields.length; i++) {
      message.append((char) ((i + 1) << 3 | 2));
      int length = fields[i].length();
      for (; length >= 0x80; length >>= 7) {
        message.append((char) ((length & 0x7f) | 0x80));
      }
      message.append((char) length).append(fields[i]);
    }
    return message.toString();
  }

  private static String name(SplittableRandom random) {
    return word(random) + "-" + word(random);
  }

  private static String word(SplittableRandom random) {
    return WORDS.get(random.nextInt(WORDS.size()));
  }

  private static String hex(int length, SplittableRandom random) {
    StringBuilder digits = new StringBuilder();
    random.ints(length, 0, 16).forEach(digit -> digits.append((char) HEX[digit]));
    return digits.toString();
  }
}
