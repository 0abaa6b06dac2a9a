package io.kvorum.cli.ctl.form;

/// What a backup contains.
///
/// @param hash CRC-32C over its content
/// @param bytes the size of the database in it
/// @param version the storage version; empty if an old release has written the file
public record BackupStatus(int hash, long revision, long keys, long bytes, String version) {}
