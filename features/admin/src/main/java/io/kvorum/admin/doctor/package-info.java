/// Implements the Doctor call (spec/admin.md §6). [Doctor] collects the members' health reports,
/// and [Diagnosis] and its checks are pure functions of them. Nothing here acts on a diagnosis.
@NullMarked
package io.kvorum.admin.doctor;

import org.jspecify.annotations.NullMarked;
