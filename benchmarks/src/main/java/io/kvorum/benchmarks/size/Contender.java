package io.kvorum.benchmarks.size;

import io.kvorum.e2e.ServerKind;

/// A server, and whether each of its members is limited to 1 GiB of memory.
enum Contender {
  KVORUM("Kvorum", ServerKind.KVORUM, true),
  ETCD("etcd", ServerKind.ETCD, true),
  UNLIMITED_ETCD("etcd without a limit", ServerKind.ETCD, false);

  final String label;
  final ServerKind kind;
  final boolean isLimited;

  Contender(String label, ServerKind kind, boolean isLimited) {
    this.label = label;
    this.kind = kind;
    this.isLimited = isLimited;
  }
}
