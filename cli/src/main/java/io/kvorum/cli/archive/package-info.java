/// The commands that list, verify and restore an archive. [ArchiveOptions] opens it.
@NullMarked
package io.kvorum.cli.archive;

import org.jspecify.annotations.NullMarked;
