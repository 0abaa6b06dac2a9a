/// Kvorum in containers, for tests of applications that use it. Testcontainers starts the image
/// that `deploy/image/build` creates.
@NullMarked
package io.kvorum.testkit;

import org.jspecify.annotations.NullMarked;
