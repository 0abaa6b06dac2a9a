/// Carries one store through a random sequence of backups, restores, switches and recoveries, and
/// compares it with a model after each. Other tests try each of these on a store that clients have
/// just written. This one finds the faults that appear only in a later generation.
///
/// Start at [io.kvorum.chain.Chain] and [io.kvorum.chain.Step]. [io.kvorum.chain.StoreModel] is
/// what the store must contain, and [io.kvorum.chain.Program] decides whether Kvorum runs in the
/// test's JVM or in processes. etcd always runs in processes.
@NullMarked
package io.kvorum.chain;

import org.jspecify.annotations.NullMarked;
