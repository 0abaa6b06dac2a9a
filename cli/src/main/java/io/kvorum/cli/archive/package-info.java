/// The parts of the archive that only the `kvorum` program has: S3 buckets, compression,
/// encryption, and the options with which commands read an archive (decision 69). [Archives] is the
/// entry point.
@NullMarked
package io.kvorum.cli.archive;

import org.jspecify.annotations.NullMarked;
