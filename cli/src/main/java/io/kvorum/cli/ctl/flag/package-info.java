/// Parses flags as etcdctl does: they may stand before, between and after the other words of a
/// command line.
///
/// picocli, which writes the help and the completion scripts, does not parse the flags. It would
/// read the key of `get --prefix true` as the value of the flag, and its error messages differ from
/// those of etcdctl.
@NullMarked
package io.kvorum.cli.ctl.flag;

import org.jspecify.annotations.NullMarked;
