package io.kvorum.replica.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ProposalId.Proposer;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class CommandCodecTest {
  private static final ProposalId ID = new ProposalId(new Proposer(new MemberId(-5), 3), 17);
  private static final long TIME_MILLIS = 1_800_000_000_000L;

  @Test
  void command_encodedAndDecoded_keepsItsIdentity() {
    LogCommand decoded = decoded(Principal.ANONYMOUS, put());

    assertThat(decoded.getPut()).isEqualTo(put().getPut());
    assertThat(ProposalId.of(decoded)).isEqualTo(ID);
    assertThat(decoded.getTimeMillis()).isEqualTo(TIME_MILLIS);
  }

  static List<Principal> principals() {
    return List.of(Principal.ANONYMOUS, Principal.MEMBER, new Principal.User("alice", 300));
  }

  @ParameterizedTest
  @MethodSource("principals")
  void command_encodedAndDecoded_keepsPrincipal(Principal principal) {
    assertThat(Principal.of(decoded(principal, put()))).isEqualTo(principal);
  }

  @Test
  void anonymousCommand_encoded_omitsPrincipal() {
    LogCommand.Builder usedBefore = put().setMember(true);

    ByteString payload = CommandCodec.encode(Principal.ANONYMOUS, usedBefore, ID, TIME_MILLIS);

    assertThat(payload.size())
        .isEqualTo(
            put().build().getSerializedSize() + CommandCodec.headerSize(put(), ID, TIME_MILLIS));
  }

  @Test
  void emptyCommand_encoded_isRejected() {
    assertThatThrownBy(
            () -> CommandCodec.encode(Principal.MEMBER, LogCommand.newBuilder(), ID, TIME_MILLIS))
        .isInstanceOf(InvariantViolationException.class);
  }

  @Test
  void transactionAtMaxNestingDepth_decodes() {
    TxnRequest txn = TxnRequest.getDefaultInstance();
    for (int level = 0; level < 127; level++) {
      txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(txn)).build();
    }

    LogCommand decoded = decoded(Principal.ANONYMOUS, LogCommand.newBuilder().setTxn(txn));

    assertThat(decoded.getTxn().getSerializedSize()).isEqualTo(txn.getSerializedSize());
  }

  @ParameterizedTest
  @ValueSource(ints = {CommandCodec.VERSION - 1, CommandCodec.VERSION + 1})
  void otherCommandFormat_decoded_stopsMember(int format) {
    ByteString payload = LogCommand.newBuilder().setVersion(format).build().toByteString();

    assertThatThrownBy(() -> CommandCodec.decode(payload))
        .isInstanceOf(IncompatibleVersionException.class)
        .hasMessageContaining("format " + format);
  }

  @Test
  void corruptPayload_decoded_stopsTheMember() {
    assertThatThrownBy(() -> CommandCodec.decode(ByteString.copyFromUtf8("\u0007\u0007\u0007")))
        .isInstanceOf(InvariantViolationException.class);
  }

  private static LogCommand.Builder put() {
    return LogCommand.newBuilder()
        .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")));
  }

  private static LogCommand decoded(Principal principal, LogCommand.Builder command) {
    return CommandCodec.decode(CommandCodec.encode(principal, command, ID, TIME_MILLIS));
  }
}
