/// Users, roles, permissions and simple tokens (etcd API: Auth; decision 14).
///
/// [RequiredAccess] derives the permissions that a request needs, and [AuthState], an immutable
/// snapshot of users and roles, authorizes them. Writes are authorized on the apply thread by
/// [AuthCommands], which also applies changes to users and roles. [PasswordHasher] runs bcrypt on
/// its own thread pool.
///
/// Tokens are resolved before a command is proposed, so applying an entry never depends on one. The
/// log has only their hashes, so disks and backups hold no usable token.
@NullMarked
package io.kvorum.replica.auth;

import org.jspecify.annotations.NullMarked;
