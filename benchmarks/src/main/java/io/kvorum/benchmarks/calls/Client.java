package io.kvorum.benchmarks.calls;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;

/// A blocking connection to one server, through one of its interfaces. Thread-safe.
interface Client {
  <Q extends Message, R extends Message> Response<R> call(MethodDescriptor<Q, R> method, Q request);
}
