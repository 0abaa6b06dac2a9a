package io.kvorum.backup;

/// A summary of a complete backup.
///
/// @param revision the latest revision in the backup
/// @param keys the number of live keys, as counted by `etcdutl snapshot status`. If a compaction
///   was in progress when the file was written, this can include old versions not yet removed
/// @param bytes the file size, excluding the trailing digest
/// @param hash the CRC-32C of all bucket names, keys and values, as printed by `etcdutl snapshot
///   status`
/// @param version the storage version, such as `3.7.0`; empty in files from old releases
/// @param incarnation the ID of the incarnation that wrote it; empty if it names none
/// @param hasRepeatedRevisions whether rows share a revision, so that etcd cannot restore the file
///   ([RepeatedRevisions])
public record BackupSummary(
    long revision,
    long keys,
    long bytes,
    int hash,
    String version,
    String incarnation,
    boolean hasRepeatedRevisions) {}
