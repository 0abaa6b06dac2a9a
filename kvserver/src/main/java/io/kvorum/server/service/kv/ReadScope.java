package io.kvorum.server.service.kv;

/// What a [PinnedRead] lends to the rows of its response.
///
/// @param checkOpen throws if the call has ended. A long read must run it regularly
record ReadScope(Runnable checkOpen, SortSpace sortSpace) {}
