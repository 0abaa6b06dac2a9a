/// Writes the audit log: one line of JSON for each write, administrative call, and denied request
/// (spec/admin.md §7).
///
/// The request pipeline decides what to record and passes an [AuditRecord] to [AuditLog], whose
/// `audit` thread owns the file. [AuditEncoder] defines the format.
@NullMarked
package io.kvorum.server.audit;

import org.jspecify.annotations.NullMarked;
