package io.kvorum.e2e.differential;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.kvorum.proto.etcd.ResponseHeader;

/// A server's cluster and member IDs, which every response header must contain (spec/api.md §5.2).
record ServerIdentity(long clusterId, long memberId) {

  /// Replaces the IDs and term in the header with 1 if the IDs are correct. Incorrect IDs are left
  /// for the comparison to catch.
  @SuppressWarnings("unchecked") // A builder of an M builds an M.
  <M extends Message> M masked(M message) {
    FieldDescriptor field = message.getDescriptorForType().findFieldByName("header");
    if (field == null || !message.hasField(field)) {
      return message;
    }
    ResponseHeader header = (ResponseHeader) message.getField(field);
    return (M) message.toBuilder().setField(field, masked(header)).build();
  }

  private ResponseHeader masked(ResponseHeader header) {
    ResponseHeader.Builder masked = header.toBuilder();
    if (header.getClusterId() == clusterId) {
      masked.setClusterId(1);
    }
    if (header.getMemberId() == memberId) {
      masked.setMemberId(1);
    }
    if (header.getRaftTerm() > 0) {
      masked.setRaftTerm(1);
    }
    if (header.getLeaderId() == memberId) { // etcd has the field from 3.8 on
      masked.clearLeaderId();
    }
    return masked.build();
  }
}
