/// The `kvorum.v1.Admin` service (spec/admin.md) and the web console. Start at [AdminFeature].
///
/// [AdminService] passes calls about keys to `inspect`, about connections to `clients`, and about
/// health to `doctor`. [AdminRpcs] says who may make them.
@NullMarked
package io.kvorum.admin;

import org.jspecify.annotations.NullMarked;
