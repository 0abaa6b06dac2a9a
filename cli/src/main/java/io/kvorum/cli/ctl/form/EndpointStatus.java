package io.kvorum.cli.ctl.form;

import io.kvorum.proto.etcd.StatusResponse;

/// The status that the member at an endpoint reports.
public record EndpointStatus(String endpoint, StatusResponse status) {}
