/// The on-disk Raft log: segment files, crash recovery, and the `log` writer thread.
///
/// This comment defines the format, and decision 4 gives the reasons for it. The rules are raft-W1
/// to raft-W15 in spec/raft.md §3. All writes run on the `log` thread, through
/// [io.kvorum.raft.log.LogWriter]; [io.kvorum.raft.log.LogStore#read] is thread-safe. All disk
/// access goes through [io.kvorum.raft.log.LogFiles] so that tests can simulate torn, lost and
/// failed writes.
///
/// Depends on the value types in `io.kvorum.raft` and `io.kvorum.raft.membership`, but not on the
/// core. Start reading at [io.kvorum.raft.log.SegmentedLog], then `LogRecovery`.
///
/// **Files.** Integers are big-endian, sizes are in bytes, and checksums are CRC32C.
///
/// ```
/// <n>.segment        segment n, of 16 MiB; consecutive numbers in 16 hex digits
/// ballast            space for one last segment (raft-W11)
/// epoch              the boot epoch: KVEPOCH1 8 | log ID 16 | epoch 8 | reserved 4 | checksum 4
/// lock               locked while the log is open
/// torn-<n>-<offset>  the last eight truncated tails, for inspection
/// *.tmp              spares and unfinished files, which are deleted at startup
/// ```
///
/// The epoch has a file of its own, because a record for each start would make an idle log grow.
///
/// **Segment header.** The header has the first sector to itself, so appends never rewrite it.
/// Every other sector has a stamp, which `Sectors` describes, and offsets count only the data
/// between the stamps. The *salt* is the checksum of the log ID and the segment number.
///
/// | Offset | Size | Field |
/// |---|---|---|
/// | 0 | 8 | `KVRAFTLG` |
/// | 8 | 4 | Format version: 2 |
/// | 12 | 4 | File size |
/// | 16 | 8+8+16 | Cluster ID, member ID, and log ID (the store UUID) |
/// | 48 | 8 | Segment number |
/// | 56 | 8+8 | Term and index of the last entry before this segment |
/// | 72 | 8 | Sequence number of the first frame |
/// | 80 | 8 | Last sequence number that was synced before the file was renamed into place |
/// | 88 | 4+4 | End offset and chained checksum of the previous segment, or 0 and 1 |
/// | 96 | 4 | Checksum of bytes 0–95 |
///
/// **Frame.** A frame holds one batch, which is recovered atomically. Frames are aligned to 8
/// bytes.
///
/// | Offset | Size | Field |
/// |---|---|---|
/// | 0 | 4 | Payload length. Zeros from here to the end of the sector mark the end of the log |
/// | 4 | 4 | Frame type: 1 |
/// | 8 | 8 | Sequence number, consecutive across segments |
/// | 16 | 8 | Highest sequence number known to be synced |
/// | 24 | 4 | Number of all-zero sectors in the payload, which tells them from lost ones |
/// | 28 | 4 | Checksum of the salt and bytes 0–27 |
/// | 32 | | Records, zero-padded to a multiple of 8 |
/// | end-8 | 4 | Checksum of the salt and all preceding bytes |
/// | end-4 | 4 | Chained checksum, over the previous one and the checksum above |
///
/// The chained checksum is ORed with 0x81, so that no frame ends in zero.
///
/// **Record.** A record has an 8-byte header (type 1, subtype 1, reserved 2, body length 4) and a
/// body.
///
/// | Type | Subtype | Body |
/// |---|---|---|
/// | 1: hard state | 1: voted | Term 8, vote 8, commit index 8 |
/// | 2: entry | 0: normal; 1: configuration | Term 8, index 8, payload |
/// | 3: snapshot marker | 1: keeps later entries; 2: drops them | Term 8, index 8, configuration |
/// | 4: clean close | 0 | None |
///
/// A marker's configuration is a 1-byte auto-leave flag, followed by the voters, outgoing voters,
/// learners, and staged learners. Each list is a 4-byte count and 8-byte IDs. Indexes increase
/// within a frame, so a truncation starts a new one.
///
/// **Recycling.** A segment's first frame has the hard state and the latest snapshot marker, so any
/// segment can become the first. An obsolete one is durably renamed before it is overwritten. A
/// read that races with that fails verification, and reports the entries as compacted.
///
/// A recycled file keeps its old entries until they are overwritten, which is why a purge seals the
/// log (raft-W15). A hard link does not preserve a segment's contents. A sector that has lost both
/// copies of its stamp counts as unwritten, which recovery detects only if a later frame follows.
@NullMarked
package io.kvorum.raft.log;

import org.jspecify.annotations.NullMarked;
