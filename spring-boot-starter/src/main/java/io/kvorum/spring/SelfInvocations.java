package io.kvorum.spring;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/// Finds the places where a class calls one of its [LeaderOnly] methods on `this`.
///
/// The annotation is implemented by a proxy around the bean, and `this` is the bean itself. So
/// `registrar.addCronTask(this::job, ...)` runs `job` on every instance, and nothing in the running
/// application can notice. The class file shows it, though. Such a method has no parameters, so the
/// instruction before the call is the one that loads the receiver:
///
/// ```text
/// job()          aload_0; invokevirtual job                    bypasses the proxy
/// this::job      aload_0; invokedynamic with a handle of job   bypasses the proxy
/// self.job()     aload_0; getfield self; invokevirtual job     may well be the proxy
/// ```
///
/// A call is harmless if only the leader can reach it: if it is in another `@LeaderOnly` method, or
/// in a private method all of whose callers are such. The body of a lambda is a private method, and
/// the code of an anonymous class counts as part of the method that declares it.
///
/// The search never follows `this` through a variable or into another class, so it can miss a call.
final class SelfInvocations {
  private static final int API = SpringAsmInfo.ASM_VERSION;

  /// A method of the class, as the class file identifies it.
  private record Signature(String name, String descriptor) {}

  /// A call, or the creation of a lambda or method reference that leads to one.
  ///
  /// @param isOnThis whether the receiver is `this`; meaningful only if there are no arguments
  private record Call(Signature caller, Signature callee, boolean isOnThis) {}

  private final Class<?> type;
  private final String internalName;
  private final Set<String> leaderOnlyNames;
  private final Set<Signature> privateMethods = new HashSet<>();
  private final List<Call> calls = new ArrayList<>();

  private SelfInvocations(Class<?> type, Set<String> leaderOnlyNames) {
    this.type = type;
    this.internalName = Type.getInternalName(type);
    this.leaderOnlyNames = leaderOnlyNames;
  }

  /// Describes a call in `type` or a superclass that would run on every instance, if there is one.
  ///
  /// @param leaderOnlyNames the names of the type's `@LeaderOnly` methods
  static Optional<String> find(Class<?> type, Set<String> leaderOnlyNames) {
    Class<?> superclass = type.getSuperclass();
    if (superclass == null) {
      return Optional.empty();
    }
    return new SelfInvocations(type, leaderOnlyNames)
        .findInOwnCode()
        .or(() -> find(superclass, leaderOnlyNames));
  }

  private Optional<String> findInOwnCode() {
    read(internalName);
    return calls.stream()
        .filter(call -> call.isOnThis() && isLeaderOnly(call.callee()))
        .filter(call -> !runsOnlyOnLeader(call.caller(), new HashSet<>()))
        .findFirst()
        .map(call -> type.getName() + "." + call.caller().name() + " uses " + call.callee().name());
  }

  private boolean isLeaderOnly(Signature method) {
    return leaderOnlyNames.contains(method.name()) && method.descriptor().equals("()V");
  }

  /// A private method without callers is called by reflection, as for `@PostConstruct`.
  ///
  /// @param visited the methods that are already accounted for, so that a recursion ends
  private boolean runsOnlyOnLeader(Signature method, Set<Signature> visited) {
    if (isLeaderOnly(method) || !visited.add(method)) {
      return true;
    }
    List<Signature> callers =
        calls.stream().filter(call -> call.callee().equals(method)).map(Call::caller).toList();
    return privateMethods.contains(method)
        && !callers.isEmpty()
        && callers.stream().allMatch(caller -> runsOnlyOnLeader(caller, visited));
  }

  private void read(String className) {
    try (InputStream file = type.getResourceAsStream("/" + className + ".class")) {
      if (file != null) { // a generated class has none
        new ClassReader(file).accept(new ClassScanner(className), ClassReader.SKIP_DEBUG);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Scans the class itself, or a class that is nested in it.
  private final class ClassScanner extends ClassVisitor {
    private final boolean isNested;
    private @Nullable Signature enclosingMethod;

    ClassScanner(String className) {
      super(API);
      isNested = !className.equals(internalName);
    }

    @Override
    public void visitOuterClass(String owner, @Nullable String name, @Nullable String descriptor) {
      if (isNested && name != null && descriptor != null) {
        enclosingMethod = new Signature(name, descriptor);
      }
    }

    @Override
    public void visitInnerClass(String name, String outerName, String innerName, int access) {
      if (!isNested && name.startsWith(internalName + "$")) {
        read(name);
      }
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String descriptor, String generics, String[] exceptions) {
      Signature method = new Signature(name, descriptor);
      if (isNested) {
        return new MethodScanner(enclosingMethod == null ? method : enclosingMethod, false);
      }
      if ((access & Opcodes.ACC_PRIVATE) != 0) {
        privateMethods.add(method);
      }
      return new MethodScanner(method, (access & Opcodes.ACC_STATIC) == 0);
    }
  }

  /// Records a method's calls, and tracks whether the last reference that it loaded is the bean.
  private final class MethodScanner extends MethodVisitor {
    private final Signature method;
    private final boolean isInstanceMethodOfBean;
    private boolean hasLoadedThis;

    MethodScanner(Signature method, boolean isInstanceMethodOfBean) {
      super(API);
      this.method = method;
      this.isInstanceMethodOfBean = isInstanceMethodOfBean;
    }

    @Override
    public void visitVarInsn(int opcode, int variable) {
      hasLoadedThis = isInstanceMethodOfBean && variable == 0;
    }

    /// An inner class keeps its outer instance in a field named `this$0`.
    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
      hasLoadedThis = name.startsWith("this$") && descriptor.equals(Type.getDescriptor(type));
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      boolean hasReceiver = opcode != Opcodes.INVOKESTATIC;
      calls.add(new Call(method, new Signature(name, descriptor), hasReceiver && hasLoadedThis));
      hasLoadedThis = false;
    }

    @Override
    public void visitInvokeDynamicInsn(
        String name, String descriptor, Handle bootstrap, Object... arguments) {
      boolean hasReceiver = !descriptor.startsWith("()"); // unlike Jobs::job
      for (Object argument : arguments) {
        if (argument instanceof Handle target) {
          Signature callee = new Signature(target.getName(), target.getDesc());
          calls.add(new Call(method, callee, hasReceiver && hasLoadedThis));
        }
      }
      hasLoadedThis = false;
    }
  }
}
