/// Prints answers in the forms `simple`, `fields`, `json`, `table` and `protobuf`. The output
/// equals that of etcdctl 3.7 byte for byte, because scripts read it.
///
/// [Form] lists the answers that can be printed. A `String` holds bytes, one per `char`.
@NullMarked
package io.kvorum.cli.ctl.form;

import org.jspecify.annotations.NullMarked;
