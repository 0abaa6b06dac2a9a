/// Reports who is connected and where the load comes from: the admin API's `Top`, `Clients` and
/// `Disconnect` (spec/admin.md §5).
///
/// Start at [ClientInspector]. On the request path, [LoadRecorder] counts each message for its
/// connection and in the [LoadWindow] of its event loop. Nothing is shared between loops or members
/// until [TopReporter] or [ConnectionReporter] asks for it.
@NullMarked
package io.kvorum.admin.clients;

import org.jspecify.annotations.NullMarked;
