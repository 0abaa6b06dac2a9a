package io.kvorum.server.admission;

/// Identifies the client that work is attributed to. Resources are shared equally among tenants,
/// and then among the connections of each tenant.
public record ClientId(Tenant tenant, long connectionId) {}
