/// Implements the `kvorum.v1.Admin` service (spec/admin.md). [AdminService] passes each call to the
/// package of its feature.
@NullMarked
package io.kvorum.server.admin;

import org.jspecify.annotations.NullMarked;
