/// Kvorum in containers, for tests of applications that use it. Testcontainers starts the image
/// that `deploy/image/build` creates.
@NullMarked
package io.kvorum.e2e.containers;

import org.jspecify.annotations.NullMarked;
