/// The operational HTTP endpoints: `/health`, `/livez`, `/readyz`, `/metrics` and `/version`.
/// [HttpEndpoints] routes requests to them and to the JSON gateway.
@NullMarked
package io.kvorum.server.http;

import org.jspecify.annotations.NullMarked;
