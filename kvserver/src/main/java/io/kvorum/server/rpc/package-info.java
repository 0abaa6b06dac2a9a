/// What the server knows about each RPC apart from its implementation. Start at [RpcTable].
@NullMarked
package io.kvorum.server.rpc;

import org.jspecify.annotations.NullMarked;
