/// Implements the admin calls that work on keys: listing, search, leases, history, diff, and
/// rollback (spec/admin.md §3 and §4).
///
/// Each call is a [Scan], which [ScanStream] runs in short steps on the bulk pool. Start reading at
/// [StoreInspector].
@NullMarked
package io.kvorum.server.admin.inspect;

import org.jspecify.annotations.NullMarked;
