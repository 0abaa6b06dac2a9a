/// The Prometheus metrics of a member, including those that etcd dashboards expect
/// (spec/operations.md §3). [ServerMetrics] creates all of them. Every class is thread-safe.
@NullMarked
package io.kvorum.server.health.metrics;

import org.jspecify.annotations.NullMarked;
