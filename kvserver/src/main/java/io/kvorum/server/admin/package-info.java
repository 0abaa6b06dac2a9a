/// Implements the `kvorum.v1.Admin` service (spec/admin.md). [AdminService] is the only entry
/// point. It passes calls about keys to `inspect`, about connections to `clients`, and about health
/// to `doctor`.
@NullMarked
package io.kvorum.server.admin;

import org.jspecify.annotations.NullMarked;
