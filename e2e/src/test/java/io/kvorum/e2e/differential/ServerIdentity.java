package io.kvorum.e2e.differential;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.kvorum.proto.etcd.ResponseHeader;

/// The ids of one server. The header of every answer must contain them (spec/api.md §5.2).
record ServerIdentity(long clusterId, long memberId) {

  /// Replaces the ids and the term in the message's header by 1 if the ids are right. Wrong ids
  /// remain, so that the comparison finds them.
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
    return masked.build();
  }
}
