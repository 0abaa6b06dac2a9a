package io.kvorum.testkit;

import org.junit.jupiter.api.extension.ExtensionContext.Store;

/// A value that JUnit closes along with its store. JUnit looks for `AutoCloseable` since 5.13, and
/// for `CloseableResource` before that.
@FunctionalInterface
@SuppressWarnings("deprecation") // CloseableResource is needed up to JUnit 5.12.
interface StoredResource extends AutoCloseable, Store.CloseableResource {
  @Override
  void close();
}
