package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.io.IOException;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class HeapSizeEstimatorTest {
  @Test
  void putOfALargeValue_estimated_addsAlmostNothing() throws IOException {
    PutRequest put =
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[1 << 20])).build();

    assertThat(estimate(put)).isLessThan(500);
  }

  @Test
  void emptyOperationsInANestedTransaction_estimated_countAsObjects() throws IOException {
    TxnRequest inner =
        TxnRequest.newBuilder()
            .addAllFailure(Collections.nCopies(10_000, RequestOp.getDefaultInstance()))
            .build();
    TxnRequest outer =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(inner)).build();

    assertThat(estimate(outer)).isGreaterThan(40L * outer.getSerializedSize());
  }

  private static long estimate(Message request) throws IOException {
    return new HeapSizeEstimator(request.getDescriptorForType(), 100)
        .estimate(request.toByteString());
  }
}
