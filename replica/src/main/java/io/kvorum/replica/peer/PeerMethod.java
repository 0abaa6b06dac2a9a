package io.kvorum.replica.peer;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

/// A request that one member can send to another with [PeerRpc].
///
/// @param name identifies the method between members, so it must never change
public record PeerMethod<ReqT extends MessageLite, RespT extends MessageLite>(
    String name, Parser<ReqT> requestParser, Parser<RespT> responseParser) {}
