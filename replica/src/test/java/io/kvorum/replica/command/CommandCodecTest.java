package io.kvorum.replica.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.InvariantViolation;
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

class CommandCodecTest {
  private static final ProposalId ID = new ProposalId(new Proposer(new MemberId(-5), 3), 17);

  @Test
  void command_encodedAndDecoded_keepsItsIdentity() {
    LogCommand decoded = decoded(Requester.NOBODY, put());

    assertThat(decoded.getPut()).isEqualTo(put().getPut());
    assertThat(ProposalId.of(decoded)).isEqualTo(ID);
  }

  static List<Requester> requesters() {
    return List.of(Requester.NOBODY, Requester.MEMBER, new Requester.User("alice", 300));
  }

  @ParameterizedTest
  @MethodSource("requesters")
  void command_encodedAndDecoded_saysWhoAsked(Requester requester) {
    assertThat(Requester.of(decoded(requester, put()))).isEqualTo(requester);
  }

  /// An anonymous command has the same encoding as in versions that predate the principal field.
  @Test
  void commandOfNobody_encoded_saysNothingAboutIt() {
    LogCommand.Builder usedBefore = put().setMember(true);

    ByteString payload = CommandCodec.encode(Requester.NOBODY, usedBefore, ID);

    assertThat(payload.size())
        .isEqualTo(put().build().getSerializedSize() + CommandCodec.stampBytes(ID));
  }

  @Test
  void commandThatSaysNothing_encoded_isRefused() {
    assertThatThrownBy(() -> CommandCodec.encode(Requester.MEMBER, LogCommand.newBuilder(), ID))
        .isInstanceOf(InvariantViolation.class);
  }

  @Test
  void transactionNestedAsDeepAsTheLimitAllows_decodes() {
    TxnRequest txn = TxnRequest.getDefaultInstance();
    for (int level = 0; level < 127; level++) {
      txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(txn)).build();
    }

    LogCommand decoded = decoded(Requester.NOBODY, LogCommand.newBuilder().setTxn(txn));

    assertThat(decoded.getTxn().getSerializedSize()).isEqualTo(txn.getSerializedSize());
  }

  @Test
  void commandOfAnotherFormat_decoded_stopsTheMember() {
    ByteString newer = LogCommand.newBuilder().setVersion(2).build().toByteString();

    assertThatThrownBy(() -> CommandCodec.decode(newer))
        .isInstanceOf(ProgramOutdated.class)
        .hasMessageContaining("format 2");
  }

  @Test
  void damagedPayload_decoded_stopsTheMember() {
    assertThatThrownBy(() -> CommandCodec.decode(ByteString.copyFromUtf8("\u0007\u0007\u0007")))
        .isInstanceOf(InvariantViolation.class);
  }

  private static LogCommand.Builder put() {
    return LogCommand.newBuilder()
        .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")));
  }

  private static LogCommand decoded(Requester requester, LogCommand.Builder command) {
    return CommandCodec.decode(CommandCodec.encode(requester, command, ID));
  }
}
