package io.kvorum.e2e.history;

/// A key with its value and revisions, as a response shows it.
public record ObservedKeyValue(
    String key, String value, long createRevision, long modRevision, long version) {}
