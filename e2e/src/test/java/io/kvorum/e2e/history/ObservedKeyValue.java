package io.kvorum.e2e.history;

/// A key-value pair as returned in a response.
public record ObservedKeyValue(
    String key, String value, long createRevision, long modRevision, long version) {}
