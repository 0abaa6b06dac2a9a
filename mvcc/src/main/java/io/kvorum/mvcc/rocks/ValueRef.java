package io.kvorum.mvcc.rocks;

import java.util.zip.CRC32C;

/// A record's reference to a value that is stored in the [ValueTable].
///
/// @param id the value's key in the table; IDs are assigned in write order and never reused
/// @param size the uncompressed length in bytes
/// @param checksum the CRC-32C of the uncompressed value, which stands in for it in hashes
public record ValueRef(long id, int size, int checksum) {
  static ValueRef of(long id, byte[] value) {
    CRC32C crc = new CRC32C();
    crc.update(value);
    return new ValueRef(id, value.length, (int) crc.getValue());
  }

  static ValueRef readFrom(ByteReader in) {
    return new ValueRef(in.readVarint(), in.readVarint31(), in.readFixed32());
  }

  byte[] encode() {
    ByteWriter out =
        new ByteWriter(ByteWriter.varintSize(id) + ByteWriter.varintSize(size) + Integer.BYTES);
    out.writeVarint(id);
    out.writeVarint(size);
    out.writeFixed32(checksum);
    return out.finish();
  }
}
