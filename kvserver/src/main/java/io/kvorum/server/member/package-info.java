/// What a running member holds, apart from its data: its [MemberResources], its [MemberThreads],
/// and the [ClientEndpoint] to which it attaches. The subpackage `bootstrap` has its first start.
///
/// These threads keep slow work off the request path:
///
/// | Threads | Work |
/// |---|---|
/// | `small-read-*`, `bulk-read-*`, `streamed-read-*` | Reads that are too large for an event loop |
/// | `prefetch-*` | The reads that appended entries will need when they are applied |
/// | `inflate-*`, `password-*`, `lease-check-*` | Decompression, bcrypt, authorizing keep-alives |
/// | `handshake-*`, `peer-handshake`, `certificates` | TLS handshakes and certificate reloading |
/// | `log-files`, `log-reads` | Recycling segments; reading old entries for followers |
/// | `state-files`, `background-writer` | Flushes and dropping history; spilling large commands |
/// | `state-errors` | Noticing a failed flush or compaction |
/// | `snapshots`, `snapshot-*` | Snapshot transfer |
/// | `background-*` | Unsynced watchers, defragmentation, and monitoring the volumes |
/// | `backups-*`, `sort`, `hash`, `scrub` | Scans of the whole store |
/// | `peer-*`, `discovery-*` | Connecting to peers, querying them, and joining a cluster |
/// | `http-*`, `audit` | Rendering metrics; writing the audit log |
/// | `supervisor`, `staleness-monitor` | Recovery |
/// | `archive-*`, `standby-*`, `admin-*` | The background work of the features |
/// | `clock-*` | Timeouts and periodic tasks |
@NullMarked
package io.kvorum.server.member;

import org.jspecify.annotations.NullMarked;
