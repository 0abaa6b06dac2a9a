// The JSON form of the responses that the console uses; admin.proto and rpc.proto document the
// fields. 64-bit integers are strings, bytes are Base64, and a field with its zero value is omitted,
// which includes the first constant of an enum.

/** @typedef {string} Int64 */
/** @typedef {string} Base64 */
/** @typedef {{ cluster_id?: Int64, member_id?: Int64, revision?: Int64, raft_term?: Int64 }} Header */

// Keys and their history

/** @typedef {{ revision?: Int64 | number, time_millis?: Int64 | number, age_millis?: Int64 | number }} RevisionSelector */
/** @typedef {{ revision: Int64, time_millis?: Int64 }} RevisionTime */
/** @typedef {RevisionTime & { principal?: string, cause?: "REQUEST" | "INTERNAL" | "LEASE_EXPIRY" }} RevisionInfo */
/** @typedef {{ api_version?: string, kind?: string, namespace?: string, name?: string }} KubernetesObject */
/** @typedef {{ size?: Int64, format?: "TEXT" | "KUBERNETES", content?: Base64, truncated?: boolean, masked?: boolean, kubernetes?: KubernetesObject }} Value */
/** @typedef {{ create_revision: Int64, mod_revision: Int64, version: Int64, lease?: Int64, value: Value }} KeyVersion */
/** @typedef {{ header: Header, oldest: RevisionTime, current: RevisionTime, revisions?: RevisionTime[] }} RevisionsResponse */
/** @typedef {{ header: Header, revision: Int64, version?: KeyVersion, modified?: RevisionInfo }} ShowResponse */
/** @typedef {{ keys?: Int64, bytes?: Int64, history_bytes?: Int64 }} Usage */
/** @typedef {{ live_bytes?: Int64, history_bytes?: Int64, quota_bytes?: Int64, seconds_until_quota?: Int64, undo_window_bytes?: Int64 }} StoreUsage */
/** @typedef {{ key: Base64, directory?: boolean, usage: Usage }} Child */
/** @typedef {{ header: Header, children?: Child[], total?: Usage, store?: StoreUsage, more?: boolean }} ListResponse */
/** @typedef {{ before?: string, match?: string, after?: string }} Excerpt */
/** @typedef {{ key: Base64, mod_revision: Int64, key_matches?: boolean, excerpt?: Excerpt, timed_out?: boolean }} SearchMatch */
/** @typedef {{ header: Header, revision: Int64, matches?: SearchMatch[], more?: boolean }} SearchResponse */
/** @typedef {{ key: Base64, revision: RevisionInfo, version?: KeyVersion }} KeyChange */
/** @typedef {{ header: Header, changes?: KeyChange[], more?: boolean, retained_revision?: Int64 }} HistoryResponse */
/** @typedef {{ key: Base64, from?: KeyVersion, to?: KeyVersion }} KeyDifference */
/** @typedef {{ header: Header, from: RevisionTime, to: RevisionTime, differences?: KeyDifference[], more?: boolean }} DiffResponse */
/** @typedef {{ key: Base64, kind?: "RESTORE" | "DELETE", result?: "SKIPPED_LEASED" | "SKIPPED_DENIED" | "SKIPPED_CHANGED" | "CONFLICT", last_change?: RevisionInfo }} RollbackAction */
/** @typedef {{ state?: "COMPLETE" | "ABORTED" | "COMPACTED", atomic?: boolean, reverted?: Int64, restored?: Int64, deleted?: Int64, skipped_leased?: Int64, skipped_denied?: Int64, skipped_changed?: Int64, conflicts?: Int64 }} RollbackSummary */
/** @typedef {{ header: Header, to: RevisionTime, base_revision: Int64, actions?: RollbackAction[], summary: RollbackSummary }} RollbackResponse */
/** @typedef {{ header: Header, history_bytes?: Int64, children?: Child[], writers?: { principal?: string, history_bytes?: Int64 }[] }} HistoryUsageResponse */

// Leases and locks

/** @typedef {{ id: Int64, granted_ttl_seconds: Int64, key_count?: Int64, keys?: Base64[], has_other_keys?: boolean, holder?: string }} LeaseInfo */
/** @typedef {{ header: Header, leases?: LeaseInfo[], next_id?: Int64 }} LeasesResponse */
/** @typedef {{ key: Base64, state?: "HOLDER" | "HOLDER_IF_SEMAPHORE" | "HOLDER_OR_BLOCKED" | "HOLDER_OR_WAITER" | "ORPHAN" | "OTHER", position?: Int64, create_revision: Int64, lease?: Int64, modified?: RevisionInfo }} QueueEntry */
/** @typedef {{ prefix: Base64, kind?: "ELECTION" | "SEMAPHORE" | "SEMAPHORE_OR_ELECTION", permits: Int64, holders?: Int64, waiters?: Int64, entries?: QueueEntry[], omitted?: Int64 }} LockQueue */
/** @typedef {{ header: Header, locks?: { prefix: Base64, contenders?: Int64, orphans?: Int64, durable_permits?: Int64 }[], next?: Base64, queue?: LockQueue }} LocksResponse */

// Load and clients

/** @typedef {{ id: Int64, name?: string }} MemberRef */
/** @typedef {{ reads?: Int64, writes?: Int64, other?: Int64, received_bytes?: Int64, sent_bytes?: Int64 }} Load */
/** @typedef {{ member: MemberRef, reachable?: boolean, leader?: boolean, connections?: Int64, watches?: Int64, load?: Load }} MemberLoad */
/** @typedef {{ host: string, principal?: string, user_agent?: string, load: Load }} ClientLoad */
/** @typedef {{ prefix?: Base64, load: Load }} PrefixLoad */
/** @typedef {{ header: Header, window_millis: Int64, members: MemberLoad[], clients?: ClientLoad[], prefixes?: PrefixLoad[] }} TopResponse */
/** @typedef {{ key?: Base64, range_end?: Base64, lag_revisions?: Int64 }} WatchInfo */
/** @typedef {{ id: Int64, address: string, principal?: string, user_agent?: string, age_millis?: Int64, load: Load, watch_count?: Int64, watches?: WatchInfo[], leases?: Int64[] }} Connection */
/** @typedef {{ member: MemberRef, reachable?: boolean, connection_count?: Int64, connections?: Connection[] }} MemberClients */
/** @typedef {{ header: Header, members: MemberClients[] }} ClientsResponse */

// Health

/** @typedef {"INFO" | "WARNING" | "CRITICAL"} Severity */
/** @typedef {{ check: string, severity?: Severity, message: string, remedy?: string }} Finding */
/** @typedef {{ member: MemberRef, role?: "FOLLOWER" | "CANDIDATE" | "LEADER", learner?: boolean, client_urls?: string[], lag_entries?: Int64, disk_latency_micros?: Int64, size_bytes?: Int64, quota_bytes?: Int64, uptime_millis?: Int64, state?: string, state_description?: string, applied_index?: Int64, slow?: boolean }} MemberHealth */
/** @typedef {{ time_millis: Int64, term?: Int64, leader?: MemberRef }} LeaderChange */
/** @typedef {{ p50_micros?: Int64, p99_micros?: Int64 }} Latency */
/** @typedef {{ time_millis: Int64, window_millis: Int64, requests?: Int64, reads?: Latency, writes?: Latency, size_bytes?: Int64 }} LoadSample */
/** @typedef {{ header: Header, severity?: Severity, verdict: string, findings: Finding[], failure_tolerance?: number, members: MemberHealth[], leader_changes?: LeaderChange[], time_millis: Int64, standby?: { phase?: string }, samples?: LoadSample[] }} DoctorResponse */

// The etcd API

/** @typedef {{ key: Base64, value?: Base64, create_revision: Int64, mod_revision: Int64, version: Int64, lease?: Int64 }} KeyValue */
/** @typedef {{ header: Header, kvs?: KeyValue[], more?: boolean, count?: Int64 }} RangeResponse */
/** @typedef {{ header: Header, deleted?: Int64 }} DeleteRangeResponse */
/** @typedef {{ response_range?: RangeResponse, response_delete_range?: DeleteRangeResponse }} ResponseOp */
/** @typedef {{ header: Header, succeeded?: boolean, responses?: ResponseOp[] }} TxnResponse */
/** @typedef {{ header: Header, ID: Int64, TTL?: Int64, grantedTTL?: Int64, keys?: Base64[] }} LeaseTimeToLiveResponse */
/** @typedef {{ permType?: "WRITE" | "READWRITE", key?: Base64, range_end?: Base64 }} Permission */

/**
 * The response of each method.
 *
 * @typedef {object} Responses
 * @property {RevisionsResponse} Revisions
 * @property {ShowResponse} Show
 * @property {ListResponse} List
 * @property {SearchResponse} Search
 * @property {LeasesResponse} Leases
 * @property {LocksResponse} Locks
 * @property {HistoryResponse} History
 * @property {DiffResponse} Diff
 * @property {RollbackResponse} Rollback
 * @property {HistoryUsageResponse} HistoryUsage
 * @property {TopResponse} Top
 * @property {ClientsResponse} Clients
 * @property {{ header: Header }} Disconnect
 * @property {DoctorResponse} Doctor
 * @property {RangeResponse} Range
 * @property {DeleteRangeResponse} DeleteRange
 * @property {TxnResponse} Txn
 * @property {LeaseTimeToLiveResponse} LeaseTimeToLive
 * @property {{ header: Header }} LeaseRevoke
 * @property {{ enabled?: boolean, authRevision?: Int64 }} AuthStatus
 * @property {{ token: string }} Authenticate
 * @property {{ users?: string[] }} UserList
 * @property {{ roles?: string[] }} UserGet
 * @property {{ roles?: string[] }} RoleList
 * @property {{ perm?: Permission[] }} RoleGet
 */

export {};
