package io.kvorum.admin.clients;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.server.admission.LoadCounter.MessageKind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestClassifierTest {
  private static RangeRequest get(String key) {
    return RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build();
  }

  @ParameterizedTest
  @CsvSource({
    "/registry/pods/default/x, /registry/pods/",
    "/registry/pods/, /registry/pods/",
    "/registry/leases/kube-node-lease/n1, /registry/leases/",
    "app/config/x, app/config/",
    "v1/app2/x, v1/app2/",
    "/jobs/17, /jobs/",
    "/job17, /job",
    "session:4711, session:",
    "4711, 4",
    "counter, counter",
    "/, /"
  })
  void key_classified_hasDocumentedPrefix(String key, String prefix) {
    assertThat(RequestClassifier.prefix(get(key))).isEqualTo(copyFromUtf8(prefix));
  }

  @Test
  void longKey_classified_prefixIsBounded() {
    assertThat(RequestClassifier.prefix(get("k".repeat(5_000) + "/x"))).hasSize(128);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          compare {key: "lock/x"} success {request_put {key: "a/x"}}                    | WRITE_REQUEST | a/
          success {request_range {key: "a/x"}} failure {request_put {key: "b/x"}}       | WRITE_REQUEST | a/
          failure {request_range {key: "b/x"}}                                          | READ_REQUEST  | b/
          compare {key: "c/x"}                                                          | READ_REQUEST  | c/
          compare {key: "c/x"} success {request_txn {failure {request_delete_range {}}}} | WRITE_REQUEST | c/
          """)
  void transaction_classified_countsUnderItsFirstKey(String text, MessageKind kind, String prefix)
      throws Exception {
    TxnRequest txn = TextFormat.parse(text, TxnRequest.class);

    assertThat(RequestClassifier.kind(txn)).isEqualTo(kind);
    assertThat(RequestClassifier.prefix(txn)).isEqualTo(copyFromUtf8(prefix));
  }

  @Test
  void requestWithoutKey_classified_hasNoPrefix() {
    LeaseGrantRequest grant = LeaseGrantRequest.getDefaultInstance();

    assertThat(RequestClassifier.kind(grant)).isEqualTo(MessageKind.OTHER_REQUEST);
    assertThat(RequestClassifier.prefix(grant)).isNull();
  }
}
