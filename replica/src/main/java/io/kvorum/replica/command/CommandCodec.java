package io.kvorum.replica.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.kvorum.invariant.Invariant;
import io.kvorum.invariant.InvariantViolation;
import io.kvorum.replica.proto.command.CheckedUser;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.LogCommand.CommandCase;
import java.io.IOException;

/// Encodes commands as payloads of log entries, and decodes them.
///
/// Every payload was checked before it was proposed, and the log protects it with checksums. If it
/// cannot be decoded, a newer or a faulty program has written it. A member that skipped it would
/// diverge from the others, so it must stop.
public final class CommandCodec {
  /// The format that this program writes. It understands no other.
  public static final int VERSION = 1;

  /// The deepest nesting of protobuf messages that is accepted. A nested transaction takes three
  /// levels. Valid requests stay far below this limit, and the stack has room for far more.
  private static final int MAX_NESTING = 1_000;

  private CommandCodec() {}

  /// Adds the format, the proposal's identity and the requester to the command, and encodes it.
  public static ByteString encode(Requester requester, LogCommand.Builder command, ProposalId id) {
    Invariant.check(
        command.getCommandCase() != CommandCase.COMMAND_NOT_SET, "a command says nothing");
    switch (requester) {
      case Requester.Nobody nobody -> command.clearRequester();
      case Requester.ProposingMember member -> command.setMember(true);
      case Requester.User(var name, var authRevision) ->
          command.setUser(CheckedUser.newBuilder().setName(name).setAuthRevision(authRevision));
    }
    return command
        .setVersion(VERSION)
        .setMemberId(id.proposer().member().value())
        .setBootEpoch(id.proposer().bootEpoch())
        .setSequence(id.sequence())
        .build()
        .toByteString();
  }

  /// Returns how many bytes of the encoded command the format and the proposal's identity take.
  public static int stampBytes(ProposalId id) {
    return CodedOutputStream.computeUInt32Size(LogCommand.VERSION_FIELD_NUMBER, VERSION)
        + CodedOutputStream.computeUInt64Size(
            LogCommand.MEMBER_ID_FIELD_NUMBER, id.proposer().member().value())
        + CodedOutputStream.computeUInt64Size(
            LogCommand.BOOT_EPOCH_FIELD_NUMBER, id.proposer().bootEpoch())
        + CodedOutputStream.computeUInt64Size(LogCommand.SEQUENCE_FIELD_NUMBER, id.sequence());
  }

  /// Decodes an entry's payload. Throws [ProgramOutdated] if a newer program has written it, and
  /// [InvariantViolation] if it is damaged.
  public static LogCommand decode(ByteString payload) {
    LogCommand command = parse(payload);
    if (command.getVersion() > VERSION) {
      throw new ProgramOutdated(
          "log command of format %d, this program knows %d"
              .formatted(command.getVersion(), VERSION));
    }
    Invariant.check(command.getVersion() == VERSION, "log command of no known format");
    return command;
  }

  /// Returns the kind of an encoded command without decoding it, in time that does not depend on
  /// its size.
  public static CommandCase kindOf(ByteString payload) {
    CodedInputStream input = payload.newCodedInput();
    try {
      for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
        CommandCase kind = CommandCase.forNumber(WireFormat.getTagFieldNumber(tag));
        if (kind != null) {
          return kind;
        }
        input.skipField(tag);
      }
      return CommandCase.COMMAND_NOT_SET;
    } catch (IOException e) {
      throw new InvariantViolation("log command of " + payload.size() + " bytes is damaged", e);
    }
  }

  private static LogCommand parse(ByteString payload) {
    CodedInputStream input = payload.newCodedInput();
    input.setRecursionLimit(MAX_NESTING);
    input.enableAliasing(true);
    try {
      LogCommand command = LogCommand.parseFrom(input);
      input.checkLastTagWas(0);
      return command;
    } catch (InvalidProtocolBufferException e) {
      throw new InvariantViolation("log command of " + payload.size() + " bytes is damaged", e);
    } catch (IOException e) {
      throw new InvariantViolation("a byte string failed to be read", e);
    }
  }
}
