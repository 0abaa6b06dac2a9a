/// A JUnit extension that provides tests with an embedded cluster. Requires Java 21 and JUnit 5.10
/// or later.
///
/// [io.kvorum.testkit.KvorumTest] is the entire API.
@NullMarked
package io.kvorum.testkit;

import org.jspecify.annotations.NullMarked;
