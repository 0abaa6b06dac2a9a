/// The operational HTTP endpoints: `/health`, `/livez`, `/readyz`, `/metrics` and `/version`.
/// [HttpEndpoints] applies the [OriginPolicy], and routes requests to them, to any [StaticSite],
/// and to the JSON gateway.
@NullMarked
package io.kvorum.server.http;

import org.jspecify.annotations.NullMarked;
