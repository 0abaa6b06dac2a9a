package io.kvorum.server.http;

import io.kvorum.raft.node.RaftStatus;
import io.kvorum.server.transport.net.PortLimits;

/// Renders `/debug/vars` (spec/operations.md §2).
public final class DebugVars {
  private DebugVars() {}

  public static String json(RaftStatus status) {

    Runtime runtime = Runtime.getRuntime();
    return ("{\"cmdline\":[\"kvorum\"],\"file_descriptor_limit\":%d,"
            + "\"memstats\":{\"HeapAlloc\":%d,\"HeapSys\":%d},"
            + "\"raft.status\":{\"id\":\"%s\",\"term\":%d,\"commit\":%d,\"applied\":%d}}")
        .formatted(
            PortLimits.openFileLimit(),
            runtime.totalMemory() - runtime.freeMemory(),
            runtime.totalMemory(),
            status.self(),
            status.term(),
            status.commitIndex(),
            status.appliedIndex());
  }
}
