package io.kvorum.simulation.machine;

import static java.lang.constant.ConstantDescs.CD_Long;
import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_long;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.FieldRefEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.DynamicCallSiteDesc;
import java.lang.constant.MethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Takes over what the JDK has no service provider for, by rewriting classes as they are loaded:
/// clocks, the timers of virtual threads, and the salt of `Set.of`.
///
/// This and [SimulatedThread] depend on the JDK's internals. If those change, the simulator fails
/// at startup or in its check for determinism.
public final class Agent implements ClassFileTransformer {
  private static final ClassDesc CLOCKS = ClassDesc.of(Agent.class.getPackageName(), "Clocks");
  private static final ClassDesc REDIRECTS =
      ClassDesc.of(Agent.class.getPackageName(), "Redirects");
  private static final String VIRTUAL_THREAD = "java/lang/VirtualThread";

  /// Includes the ID of the real process.
  private static final String CHANNEL_ID = "io/netty/channel/DefaultChannelId";

  private static final String[] JDK_PREFIXES = {
    "java/util/concurrent/",
    "java/util/ImmutableCollections$",
    "java/util/Random",
    "java/time/Clock",
    "java/lang/Thread",
    VIRTUAL_THREAD
  };
  private static final String[] LIBRARY_PREFIXES = {
    "io/kvorum/", "io/grpc/", "io/netty/", "io/micrometer/", "com/google/common/"
  };

  private static final Set<String> CLOCK_METHODS =
      Set.of(
          "java/lang/System.nanoTime",
          "java/lang/System.currentTimeMillis",
          "jdk/internal/misc/VM.getNanoTimeAdjustment");

  private static final Set<String> REDIRECTED_METHODS =
      Set.of(
          "java/nio/file/Path.of",
          "java/nio/ByteBuffer.allocateDirect",
          "java/util/concurrent/CompletableFuture.delayedExecutor",
          "java/util/concurrent/CompletableFuture.completeOnTimeout",
          "java/util/concurrent/Executors.newSingleThreadExecutor",
          "io/grpc/InternalChannelz.instance",
          "io/netty/util/internal/CleanerJava25.isSupported",
          "io/netty/util/internal/CleanerJava24Linker.isSupported");

  /// Methods that return a `long` which depends on what the JVM has run before.
  private static final Set<String> ZEROED_METHODS =
      Set.of("java/util/Random.seedUniquifier", "java/lang/Thread.threadId");

  private Agent() {}

  public static void premain(String options, Instrumentation instrumentation)
      throws UnmodifiableClassException {
    Thread.ofVirtual().unstarted(() -> {}).isAlive(); // loads the class
    instrumentation.addTransformer(new Agent(), /* canRetransform= */ true);
    // The first round loads more classes, which cannot be transformed while the transformer runs.
    for (int round = 0; round < 2; round++) {
      List<Class<?>> loaded = new ArrayList<>();
      for (Class<?> type : instrumentation.getAllLoadedClasses()) {
        if (startsWithAny(type.getName().replace('.', '/'), JDK_PREFIXES)
            && instrumentation.isModifiableClass(type)) {
          loaded.add(type);
        }
      }
      instrumentation.retransformClasses(loaded.toArray(Class<?>[]::new));
    }
  }

  private static boolean startsWithAny(String name, String[] prefixes) {
    for (String prefix : prefixes) {
      if (name.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  @Override
  public byte @Nullable [] transform(
      @Nullable ClassLoader loader,
      @Nullable String name,
      @Nullable Class<?> redefined,
      @Nullable ProtectionDomain domain,
      byte[] bytes) {
    if (name == null
        || name.startsWith("io/kvorum/simulation/")
        || !startsWithAny(name, loader == null ? JDK_PREFIXES : LIBRARY_PREFIXES)) {
      return null;
    }
    try {
      return rewrite(name, bytes);
    } catch (RuntimeException | LinkageError e) {
      new IllegalStateException("cannot rewrite " + name, e).printStackTrace(System.err);
      Runtime.getRuntime().halt(2); // the JVM would ignore the exception
      throw e;
    }
  }

  private static byte @Nullable [] rewrite(String name, byte[] bytes) {
    ClassFile files =
        ClassFile.of(
            ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.ofResourceParsing(ClassLoader.getSystemClassLoader())
                    .orElse(_ -> ClassHierarchyResolver.ClassHierarchyInfo.ofClass(CD_Object))));
    ClassModel model = files.parse(bytes);
    if (!needsRewrite(name, model)) {
      return null;
    }
    return files.transformClass(
        model,
        (type, element) -> {
          if (element instanceof MethodModel method) {
            type.transformMethod(method, transformFor(name, method.methodName().stringValue()));
          } else {
            type.with(element);
          }
        });
  }

  private static MethodTransform transformFor(String owner, String method) {
    if (owner.equals(VIRTUAL_THREAD) && method.equals("schedule")) {
      return replacingBody(Agent::scheduleWithTheScheduler);
    }
    // The JDK calls this on a thread of its own. SimulatedProcess polls instead.
    if (owner.equals(VIRTUAL_THREAD) && method.equals("unblock")) {
      return replacingBody(CodeBuilder::return_);
    }
    if (owner.equals(CHANNEL_ID) && method.equals("hashCode")) {
      return replacingBody(code -> code.iconst_0().ireturn());
    }
    return MethodTransform.transformingCode((code, element) -> {
      // Netty measures time from when it was loaded, which would depend on the first seed.
      if (method.equals("<clinit>")
          && element instanceof InvokeInstruction call
          && nameOf(call.method()).equals("java/lang/System.nanoTime")) {
        code.lconst_0();
      } else {
        rewrite(owner, code, element);
      }
    });
  }

  private static boolean needsRewrite(String name, ClassModel model) {
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof MemberRefEntry member
          && (CLOCK_METHODS.contains(nameOf(member))
              || isRedirected(name, member)
              || isZeroed(name, member))) {
        return true;
      }
    }
    return false;
  }

  private static String nameOf(MemberRefEntry member) {
    return member.owner().asInternalName().concat(".").concat(member.name().stringValue());
  }

  private static boolean isRedirected(String caller, MemberRefEntry member) {
    // A library reads the real files, once, to find out about its platform.
    return caller.startsWith(member.name().equalsString("of") ? "io/kvorum/" : "io/")
        && REDIRECTED_METHODS.contains(nameOf(member));
  }

  private static boolean isZeroed(String caller, MemberRefEntry member) {
    return caller.endsWith("Random")
        ? !(member instanceof FieldRefEntry) && ZEROED_METHODS.contains(nameOf(member))
        : member.name().equalsString("SALT32L") || member.name().equalsString("REVERSE");
  }

  private static void rewrite(String caller, CodeBuilder code, CodeElement element) {
    switch (element) {
      case InvokeInstruction call when CLOCK_METHODS.contains(nameOf(call.method())) ->
          code.invokestatic(CLOCKS, call.name().stringValue(), call.typeSymbol());
      case InvokeInstruction call when isRedirected(caller, call.method()) ->
          code.invokestatic(
              REDIRECTS,
              call.name().stringValue(),
              call.opcode() == Opcode.INVOKESTATIC
                  ? call.typeSymbol()
                  : call.typeSymbol().insertParameterTypes(0, call.owner().asSymbol()));
      case InvokeInstruction call when isZeroed(caller, call.method()) ->
          (call.opcode() == Opcode.INVOKESTATIC ? code : code.pop()).lconst_0();
      case FieldInstruction read
          when read.opcode() == Opcode.GETSTATIC && isZeroed(caller, read.field()) ->
          code.loadConstant(
              read.typeSymbol().equals(CD_long) ? (ConstantDesc) 0L : (ConstantDesc) 0);
      case InvokeDynamicInstruction call
          when call.bootstrapArgs().stream().anyMatch(Agent::isRedirected) ->
          code.invokedynamic(
              DynamicCallSiteDesc.of(
                  call.bootstrapMethod(),
                  call.name().stringValue(),
                  call.typeSymbol(),
                  call.bootstrapArgs().stream().map(Agent::redirect).toArray(ConstantDesc[]::new)));
      default -> code.with(element);
    }
  }

  /// Returns whether `argument` is `System::nanoTime`.
  private static boolean isRedirected(ConstantDesc argument) {
    return argument instanceof DirectMethodHandleDesc method
        && method.owner().displayName().equals("System")
        && method.methodName().equals("nanoTime");
  }

  private static ConstantDesc redirect(ConstantDesc argument) {
    return isRedirected(argument)
        ? MethodHandleDesc.ofMethod(
            DirectMethodHandleDesc.Kind.STATIC, CLOCKS, "nanoTime", MethodTypeDesc.of(CD_long))
        : argument;
  }

  private static MethodTransform replacingBody(Consumer<CodeBuilder> body) {
    return (method, element) -> {
      if (element instanceof CodeModel) {
        method.withCode(body);
      } else {
        method.with(element);
      }
    };
  }

  /// Emits `return (Future) ((BiFunction) scheduler).apply(command, unit.toNanos(delay))`.
  private static void scheduleWithTheScheduler(CodeBuilder code) {
    ClassDesc function = ClassDesc.of("java.util.function.BiFunction");
    code.aload(0)
        .getfield(
            ClassDesc.ofInternalName(VIRTUAL_THREAD),
            "scheduler",
            ClassDesc.of("java.util.concurrent.Executor"))
        .checkcast(function)
        .aload(code.parameterSlot(0))
        .aload(code.parameterSlot(2))
        .lload(code.parameterSlot(1))
        .invokevirtual(
            ClassDesc.of("java.util.concurrent.TimeUnit"),
            "toNanos",
            MethodTypeDesc.of(CD_long, CD_long))
        .invokestatic(CD_Long, "valueOf", MethodTypeDesc.of(CD_Long, CD_long))
        .invokeinterface(function, "apply", MethodTypeDesc.of(CD_Object, CD_Object, CD_Object))
        .checkcast(ClassDesc.of("java.util.concurrent.Future"))
        .areturn();
  }
}
