package io.kvorum.client;

import java.util.OptionalLong;

/// A version of a key.
///
/// @param createRevision the revision that last created the key
/// @param modRevision the revision that wrote this version
/// @param version the number of writes since the key was created, starting at 1
/// @param leaseId the lease that the key is attached to, if any
public record KeyValue<K, V>(
    K key, V value, long createRevision, long modRevision, long version, OptionalLong leaseId) {}
