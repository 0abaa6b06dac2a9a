package io.kvorum.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import org.junit.jupiter.api.Test;

class RawResponsesTest {
  private static final RangeResponse THREE =
      RangeResponse.newBuilder()
          .setHeader(ResponseHeader.newBuilder().setClusterId(-1).setRevision(300).setRaftTerm(9))
          .addKvs(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("a")).setVersion(1))
          .addKvs(KeyValue.getDefaultInstance())
          .addKvs(KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[200])))
          .setMore(true)
          .setCount(1_000)
          .build();

  @Test
  void revision_isReadFromHeader() {
    assertThat(RawResponses.revision(THREE.toByteArray())).isEqualTo(300);
    assertThat(RawResponses.revision(new byte[0])).isZero();
  }

  @Test
  void number_afterRepeatedMessages_isFound() {
    assertThat(RawResponses.readVarint(THREE.toByteArray(), RangeResponse.COUNT_FIELD_NUMBER))
        .isEqualTo(1_000);
  }

  @Test
  void flag_false_isZero() {
    TxnResponse rejected = TxnResponse.newBuilder().setHeader(THREE.getHeader()).build();

    assertThat(RawResponses.readVarint(rejected.toByteArray(), TxnResponse.SUCCEEDED_FIELD_NUMBER))
        .isZero();
    assertThat(
            RawResponses.readVarint(
                rejected.toBuilder().setSucceeded(true).build().toByteArray(),
                TxnResponse.SUCCEEDED_FIELD_NUMBER))
        .isOne();
  }

  @Test
  void count_nestedMessages_countsAll() {
    byte[] chunk = RangeStreamResponse.newBuilder().setRangeResponse(THREE).build().toByteArray();
    byte[] two = new byte[2 * chunk.length];
    System.arraycopy(chunk, 0, two, 0, chunk.length);
    System.arraycopy(chunk, 0, two, chunk.length, chunk.length);

    assertThat(
            RawResponses.count(
                two,
                RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER,
                RangeResponse.KVS_FIELD_NUMBER))
        .isEqualTo(6);
  }
}
