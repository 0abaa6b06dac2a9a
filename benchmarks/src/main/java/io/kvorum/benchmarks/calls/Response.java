package io.kvorum.benchmarks.calls;

import com.google.protobuf.Message;

/// A response that is parsed only on demand, so that parsing is not part of a server's time.
@FunctionalInterface
interface Response<R extends Message> {
  R parse();
}
