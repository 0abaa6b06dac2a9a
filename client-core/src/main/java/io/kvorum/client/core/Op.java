package io.kvorum.client.core;

import io.kvorum.proto.etcd.RequestOp;

/// An operation in a branch of a [Txn].
public sealed interface Op permits Put, Get, Delete, Txn {
  RequestOp toRequestOp();
}
