/// Restores clusters from backups, with real processes.
@NullMarked
package io.kvorum.e2e.restore;

import org.jspecify.annotations.NullMarked;
