/// The parts of the archive that need large libraries: S3, Zstandard, and age. Start at
/// [FullArchiveProvider]. The embedded server leaves those libraries out.
@NullMarked
package io.kvorum.archive.provider;

import org.jspecify.annotations.NullMarked;
