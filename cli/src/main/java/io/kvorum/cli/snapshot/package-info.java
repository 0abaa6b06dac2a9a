/// `kvorum snapshot`: saves, inspects, and restores backups without a running member.
@NullMarked
package io.kvorum.cli.snapshot;

import org.jspecify.annotations.NullMarked;
