package io.kvorum.cli.ctl.form;

import io.kvorum.proto.etcd.HashKVResponse;

/// The hash of the data of the member at an endpoint.
public record EndpointHash(String endpoint, HashKVResponse hash) {}
