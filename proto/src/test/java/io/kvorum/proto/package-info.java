/// Checks that the generated API matches the one that etcd clients expect, as listed in the
/// resource `etcd-v3-api.txt`. Start with `EtcdApiTest`.
@NullMarked
package io.kvorum.proto;

import org.jspecify.annotations.NullMarked;
