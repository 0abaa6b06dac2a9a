/// The key-value commands: Put, DeleteRange, Txn and Compact (etcd API: KV). Start at [KvCommands]
/// and [TxnCommand], which run on the apply thread. Request validation and compare evaluation are
/// pure functions, shared with read-only transactions.
@NullMarked
package io.kvorum.replica.kv;

import org.jspecify.annotations.NullMarked;
