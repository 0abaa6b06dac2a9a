package io.kvorum.common;

import org.jspecify.annotations.Nullable;

/// Enforces thread confinement: fails when state is accessed by any thread other than its owner.
///
/// The first thread to call [#check()] becomes the owner, so an object can be created on one thread
/// and handed off to another once.
@SuppressWarnings("ReferenceEquality") // threads are compared by identity
public final class OwnerThread {
  private final String description;
  private volatile @Nullable Thread owner;

  /// Creates a checker. `description` names the guarded state in error messages, for example
  /// `RaftCore`.
  public OwnerThread(String description) {
    this.description = description;
  }

  /// Fails if the calling thread is not the owner.
  public void check() {
    Thread current = Thread.currentThread();
    if (owner == current) {
      return;
    }
    claim(current);
  }

  private synchronized void claim(Thread current) {
    Thread existing = owner;
    if (existing == null) {
      owner = current;
    } else if (existing != current) {
      throw new InvariantViolationException(
          description
              + " is owned by thread "
              + existing.getName()
              + " but was accessed by "
              + current.getName());
    }
  }
}
