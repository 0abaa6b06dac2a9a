package io.kvorum.server;

import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.maintenance.StorageQuota;

/// The components of a [Member] on which its services are built.
record MemberComponents(
    MemberHost host,
    MemberResources resources,
    MemberStorage storage,
    MemberThreads threads,
    WatchHub watches,
    Replica replica,
    StorageQuota quota,
    OnlineBackupSource backups) {}
