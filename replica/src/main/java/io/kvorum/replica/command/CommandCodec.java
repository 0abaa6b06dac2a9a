package io.kvorum.replica.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.kvorum.common.Invariant;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.replica.proto.command.AuthenticatedUser;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.LogCommand.CommandCase;
import java.io.IOException;

/// Encodes and decodes commands as log entry payloads.
///
/// Payloads are validated before they are proposed and checksummed in the log, so one that fails to
/// decode must have been written by an incompatible or buggy build. Skipping it would cause the
/// member to diverge, so the member must stop.
public final class CommandCodec {
  /// The only format version that this build reads and writes.
  public static final int VERSION = 2;

  /// The protobuf recursion limit. Each nested transaction uses three levels. Valid requests stay
  /// well below this limit, which is in turn well below what the stack can handle.
  private static final int MAX_NESTING = 1_000;

  private CommandCodec() {}

  /// Stamps the command with the format version, proposal ID, principal and time, and encodes it.
  public static ByteString encode(
      Principal principal, LogCommand.Builder command, ProposalId id, long timeMillis) {
    Invariant.check(command.getCommandCase() != CommandCase.COMMAND_NOT_SET, "command is not set");
    switch (principal) {
      case Principal.Anonymous anonymous -> command.clearPrincipal();
      case Principal.ProposingMember member -> command.setMember(true);
      case Principal.User(var name, var authRevision) ->
          command.setUser(
              AuthenticatedUser.newBuilder().setName(name).setAuthRevision(authRevision));
    }
    return command
        .setVersion(VERSION)
        .setMemberId(id.proposer().member().value())
        .setBootEpoch(id.proposer().bootEpoch())
        .setSequence(id.sequence())
        .setTimeMillis(timeMillis)
        .build()
        .toByteString();
  }

  /// Returns the encoded size of the format version, proposal ID, time and certificate name.
  public static int headerSize(LogCommand.Builder command, ProposalId id, long timeMillis) {
    String name = command.getCertificateName();
    return (name.isEmpty()
            ? 0
            : CodedOutputStream.computeStringSize(LogCommand.CERTIFICATE_NAME_FIELD_NUMBER, name))
        + CodedOutputStream.computeUInt32Size(LogCommand.VERSION_FIELD_NUMBER, VERSION)
        + CodedOutputStream.computeUInt64Size(
            LogCommand.MEMBER_ID_FIELD_NUMBER, id.proposer().member().value())
        + CodedOutputStream.computeUInt64Size(
            LogCommand.BOOT_EPOCH_FIELD_NUMBER, id.proposer().bootEpoch())
        + CodedOutputStream.computeUInt64Size(LogCommand.SEQUENCE_FIELD_NUMBER, id.sequence())
        + (timeMillis == 0
            ? 0
            : CodedOutputStream.computeUInt64Size(LogCommand.TIME_MILLIS_FIELD_NUMBER, timeMillis));
  }

  /// Decodes an entry payload.
  ///
  /// @throws IncompatibleVersionException if it has another format
  /// @throws InvariantViolationException if it is corrupt
  public static LogCommand decode(ByteString payload) {
    LogCommand command = parse(payload);
    Invariant.check(command.getVersion() > 0, "log command has no format");
    if (command.getVersion() != VERSION) {
      throw new IncompatibleVersionException(
          "log command has format %d, but this build supports %d"
              .formatted(command.getVersion(), VERSION));
    }
    return command;
  }

  /// Returns the type of an encoded command without decoding it, in constant time.
  public static CommandCase peekType(ByteString payload) {
    CodedInputStream input = payload.newCodedInput();
    try {
      for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
        CommandCase type = CommandCase.forNumber(WireFormat.getTagFieldNumber(tag));
        if (type != null) {
          return type;
        }
        input.skipField(tag);
      }
      return CommandCase.COMMAND_NOT_SET;
    } catch (IOException e) {
      throw new InvariantViolationException(
          "log command of " + payload.size() + " bytes is corrupt", e);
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
      throw new InvariantViolationException(
          "log command of " + payload.size() + " bytes is corrupt", e);
    } catch (IOException e) {
      throw new InvariantViolationException("unexpected I/O error reading a ByteString", e);
    }
  }
}
