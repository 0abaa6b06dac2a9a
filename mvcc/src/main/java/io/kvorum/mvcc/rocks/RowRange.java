package io.kvorum.mvcc.rocks;

/// The key range `[from, end)` in a column family.
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RowRange(ColumnFamily columnFamily, byte[] from, byte[] end) {}
