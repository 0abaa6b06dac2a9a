package io.kvorum.e2e.scaling;

import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.net.InetAddress;
import java.net.Socket;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The part of a [Meter] that runs in a member's JVM. It connects to the test, and responds to each
/// byte from there with the work that the metered threads have done since the last one.
///
/// Code can only take longer on a larger input by looping or by recursing. To count operations, the
/// agent therefore inserts a call to [LoopCounter] before each backward branch, and before each
/// call of a method to itself. That covers Kvorum, its libraries, and the JDK's collections, but
/// neither native code nor array copies.
public final class MeterAgent implements ClassFileTransformer {
  private static final ClassDesc COUNTER = ClassDesc.of(LoopCounter.class.getName());
  private static final MethodTypeDesc COUNT = MethodTypeDesc.of(CD_void, CD_int);

  /// Each connection has a timer that looks for stalled calls, and each member has one that polls
  /// its peers' health. Their work depends on how long a request takes on this machine, and not on
  /// what the request does, so the agent removes these methods' bodies. By class name.
  private static final Map<String, String> TIMER_METHODS =
      Map.of(
          "io/kvorum/server/transport/grpc/Http2FrameRouter", "startTickTask",
          "io/kvorum/server/health/ClusterMonitor", "tick");

  /// The only loop in this method of Netty's task queue is a busy wait for a producer that has
  /// claimed a slot and not yet filled it. Its iterations measure how long the kernel has preempted
  /// that thread, so they are not operations. The loops that call it are counted.
  private static final String BUSY_WAIT = "BaseMpscLinkedArrayQueue.poll";

  /// The inserted calls change no stack frame, so the original stack maps can be copied.
  private static final ClassFile CLASS_FILES =
      ClassFile.of(
          ClassFile.StackMapsOption.DROP_STACK_MAPS,
          ClassFile.DebugElementsOption.DROP_DEBUG,
          ClassFile.LineNumbersOption.DROP_LINE_NUMBERS);

  private final String[] methodNames = new String[LoopCounter.COUNTS[0].length];
  private final AtomicInteger methodCount = new AtomicInteger();
  private final long[][] reported = new long[LoopCounter.THREADS.length][methodNames.length];

  private final boolean countsNetwork;

  private MeterAgent(boolean countsNetwork) {
    this.countsNetwork = countsNetwork;
  }

  /// Starts measuring, before the member does.
  ///
  /// @param options the name of a [Meter.Unit], a comma, and the test's port
  public static void premain(String options, Instrumentation instrumentation)
      throws IOException, UnmodifiableClassException {
    String[] parts = options.split(",", -1);
    MeterAgent agent = new MeterAgent(parts[0].equals("ITERATIONS"));
    agent.install(instrumentation);
    Socket test = new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(parts[1]));
    test.setTcpNoDelay(true);
    Thread.ofPlatform().daemon().name("meter").start(() -> agent.serve(test));
  }

  private void install(Instrumentation instrumentation) throws UnmodifiableClassException {
    LoopCounter.count(0); // initializes the class before the collections depend on it
    instrumentation.addTransformer(this, /* canRetransform= */ true);
    // The transformer itself loads classes, which it cannot transform until the second round.
    Set<Class<?>> transformed = new HashSet<>();
    for (int round = 0; round < 2; round++) {
      List<Class<?>> loaded = new ArrayList<>();
      for (Class<?> type : instrumentation.getAllLoadedClasses()) {
        if (type.getName().startsWith("java.util.")
            && instrumentation.isModifiableClass(type)
            && transformed.add(type)) {
          loaded.add(type);
        }
      }
      instrumentation.retransformClasses(loaded.toArray(Class<?>[]::new));
    }
  }

  private void serve(Socket test) {
    try (test) {
      var out = new DataOutputStream(new BufferedOutputStream(test.getOutputStream()));
      while (test.getInputStream().read() >= 0) {
        Map<String, Long> work = newIterations();
        out.writeInt(work.size());
        for (Map.Entry<String, Long> entry : work.entrySet()) {
          out.writeUTF(entry.getKey());
          out.writeLong(entry.getValue());
        }
        out.flush();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Map<String, Long> newIterations() {
    Map<String, Long> work = new HashMap<>();
    for (int thread = 0; thread < reported.length; thread++) {
      for (int method = 0, end = methodCount.get(); method < end; method++) {
        long total = LoopCounter.COUNTS[thread][method];
        if (total != reported[thread][method]) {
          String place = methodNames[method] + " on " + LoopCounter.THREADS[thread];
          work.merge(place, total - reported[thread][method], Long::sum);
          reported[thread][method] = total;
        }
      }
    }
    return work;
  }

  @Override
  public byte @Nullable [] transform(
      @Nullable ClassLoader loader,
      @Nullable String name,
      @Nullable Class<?> redefined,
      @Nullable ProtectionDomain domain,
      byte[] bytes) {
    if (name == null
        || name.startsWith("io/kvorum/e2e/")
        || name.startsWith("at/favre/") // bcrypt, whose loops are slow enough already
        || (!countsNetwork && (name.startsWith("io/netty/") || name.startsWith("io/grpc/")))
        || (loader == null && !name.startsWith("java/util/"))) {
      return null;
    }
    try {
      return rewrite(CLASS_FILES.parse(bytes));
    } catch (RuntimeException | LinkageError e) {
      new IllegalStateException("cannot rewrite " + name, e).printStackTrace(System.err);
      Runtime.getRuntime().halt(2); // the JVM would ignore the exception
      throw e;
    }
  }

  private byte @Nullable [] rewrite(ClassModel type) {
    Set<MethodModel> looping = new HashSet<>();
    for (MethodModel method : type.methods()) {
      if (loops(method) && !nameOf(method).equals(BUSY_WAIT)) {
        looping.add(method);
      }
    }
    String timerMethod = TIMER_METHODS.get(type.thisClass().asInternalName());
    if (looping.isEmpty() && timerMethod == null) {
      return null;
    }
    return CLASS_FILES.transformClass(
        type,
        (builder, element) -> {
          if (timerMethod != null
              && element instanceof MethodModel method
              && method.methodName().equalsString(timerMethod)) {
            builder.withMethodBody(
                method.methodName(),
                method.methodType(),
                method.flags().flagsMask(),
                CodeBuilder::return_);
          } else if (element instanceof MethodModel method && looping.contains(method)) {
            builder.transformMethod(
                method,
                (body, part) -> {
                  if (part instanceof CodeAttribute code) {
                    body.withCode(out -> insertCounters(method, code, out));
                  } else {
                    body.with(part);
                  }
                });
          } else {
            builder.with(element);
          }
        });
  }

  private static String nameOf(MethodModel method) {
    String owner = method.parent().orElseThrow().thisClass().asInternalName();
    return owner
        .substring(owner.lastIndexOf('/') + 1)
        .concat(".")
        .concat(method.methodName().stringValue());
  }

  private static boolean loops(MethodModel method) {
    if (method.code().isPresent()) {
      Set<Label> passed = new HashSet<>();
      for (CodeElement element : method.code().get()) {
        if (repeats(method, element, passed)) {
          return true;
        }
      }
    }
    return false;
  }

  private void insertCounters(MethodModel method, CodeAttribute code, CodeBuilder out) {
    int number = methodCount.getAndIncrement();
    methodNames[number] = nameOf(method);
    Set<Label> passed = new HashSet<>();
    for (CodeElement element : code) {
      if (repeats(method, element, passed)) {
        out.sipush(number).invokestatic(COUNTER, "count", COUNT);
      }
      out.with(element);
    }
    code.findAttribute(Attributes.stackMapTable()).ifPresent(out::with);
  }

  /// Returns whether the next element of a method branches backward or calls the method itself.
  ///
  /// @param passed the labels before the element, to which this method adds
  private static boolean repeats(MethodModel method, CodeElement element, Set<Label> passed) {
    if (element instanceof LabelTarget target) {
      passed.add(target.label());
    }
    return (element instanceof BranchInstruction branch && passed.contains(branch.target()))
        || (element instanceof InvokeInstruction call
            && call.name().equals(method.methodName())
            && call.type().equals(method.methodType())
            && call.owner().equals(method.parent().orElseThrow().thisClass()));
  }
}
