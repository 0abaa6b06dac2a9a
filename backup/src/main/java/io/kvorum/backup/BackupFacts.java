package io.kvorum.backup;

/// What a complete backup contains.
///
/// @param revision the newest revision in it
/// @param keys the keys that are not deleted, as `etcdutl snapshot status` counts them. If a
///   compaction ran when the file was written, old versions that it had not removed yet may count,
///   too
/// @param bytes the length of the file, without the digest that follows it on the wire
/// @param hash CRC-32C over all names of buckets, keys and values, as `etcdutl snapshot status`
///   prints it
/// @param version the storage version, such as `3.7.0`; empty in files of old releases
public record BackupFacts(long revision, long keys, long bytes, int hash, String version) {}
