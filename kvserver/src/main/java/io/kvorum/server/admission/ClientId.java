package io.kvorum.server.admission;

/// The party on whose behalf work is done. Tenants share a resource equally, and so do the
/// connections within a tenant.
public record ClientId(Tenant tenant, long connectionId) {}
