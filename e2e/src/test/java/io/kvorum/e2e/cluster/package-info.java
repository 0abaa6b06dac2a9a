/// Tests clusters of several real servers.
@NullMarked
package io.kvorum.e2e.cluster;

import org.jspecify.annotations.NullMarked;
