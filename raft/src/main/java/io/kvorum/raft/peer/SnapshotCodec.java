package io.kvorum.raft.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.proto.SnapshotBegin;
import io.kvorum.raft.proto.SnapshotChunk;
import io.kvorum.raft.proto.SnapshotFileEnd;
import io.kvorum.raft.proto.SnapshotFrame;
import io.kvorum.raft.proto.SnapshotResult;
import io.kvorum.raft.proto.SnapshotResume;
import io.kvorum.raft.snapshot.SnapshotFile;
import io.kvorum.raft.snapshot.SnapshotId;
import io.kvorum.raft.snapshot.SnapshotMessage;
import io.kvorum.raft.snapshot.SnapshotMessage.Kind;
import io.kvorum.raft.snapshot.SnapshotMessage.Result.Outcome;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Converts snapshot stream messages to and from `peer.proto`. A message with any invalid field is
/// rejected.
final class SnapshotCodec {
  /// The snapshot file format version.
  private static final int FORMAT_VERSION = 1;

  private SnapshotCodec() {}

  /// Encodes a message as a frame in an I/O buffer.
  static ByteBuf encode(SnapshotMessage message, ByteBufAllocator allocator) throws IOException {
    SnapshotFrame proto = toProto(message);
    int size = proto.getSerializedSize();
    ByteBuf frame = allocator.ioBuffer(FrameDecoder.LENGTH_BYTES + size);
    try {
      frame.writeInt(size);
      CodedOutputStream out =
          CodedOutputStream.newInstance(frame.nioBuffer(frame.writerIndex(), size));
      proto.writeTo(out);
      out.checkNoSpaceLeft();
      return frame.writerIndex(FrameDecoder.LENGTH_BYTES + size);
    } catch (IOException | RuntimeException e) {
      frame.release();
      throw e;
    }
  }

  private static SnapshotFrame toProto(SnapshotMessage message) {
    SnapshotFrame.Builder proto = SnapshotFrame.newBuilder();
    switch (message) {
      case SnapshotMessage.Begin begin -> proto.setBegin(convertBegin(begin));
      case SnapshotMessage.Resume(var completedFiles) ->
          proto.setResume(SnapshotResume.newBuilder().addAllComplete(completedFiles));
      case SnapshotMessage.Chunk(var file, var offset, var bytes, var checksum) ->
          proto.setChunk(
              SnapshotChunk.newBuilder()
                  .setFile(file)
                  .setOffset(offset)
                  .setData(bytes)
                  .setCrc32C(checksum));
      case SnapshotMessage.FileEnd(var file, var checksum) ->
          proto.setFileEnd(SnapshotFileEnd.newBuilder().setFile(file).setCrc32C(checksum));
      case SnapshotMessage.Result(var outcome, var reason) ->
          proto.setResult(
              SnapshotResult.newBuilder()
                  .setDelivered(
                      switch (outcome) {
                        case DELIVERED -> true;
                        case REJECTED -> false;
                      })
                  .setReason(reason));
    }
    return proto.build();
  }

  private static SnapshotBegin convertBegin(SnapshotMessage.Begin begin) {
    SnapshotBegin.Builder proto =
        SnapshotBegin.newBuilder()
            .setFormatVersion(FORMAT_VERSION)
            .setRepair(begin.kind() == Kind.REPAIR)
            .setOffer(WireCodec.encode(begin.offer()))
            .setBootEpoch(begin.id().bootEpoch())
            .setNumber(begin.id().number());
    for (SnapshotFile file : begin.files()) {
      proto.addFiles(
          SnapshotBegin.File.newBuilder().setName(file.name()).setSizeBytes(file.sizeBytes()));
    }
    return proto.build();
  }

  /// Decodes a received frame.
  ///
  /// @param frame must not be modified afterward, because chunks alias it
  /// @throws IOException if the frame violates the protocol
  static SnapshotMessage decode(byte[] frame) throws IOException {
    try {
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(frame).newCodedInput();
      in.enableAliasing(true);
      SnapshotFrame proto = SnapshotFrame.parseFrom(in);
      return switch (proto.getMessageCase()) {
        case BEGIN -> convertBegin(proto.getBegin());
        case RESUME -> new SnapshotMessage.Resume(proto.getResume().getCompleteList());
        case CHUNK -> {
          SnapshotChunk chunk = proto.getChunk();
          yield new SnapshotMessage.Chunk(
              chunk.getFile(), chunk.getOffset(), chunk.getData(), chunk.getCrc32C());
        }
        case FILE_END ->
            new SnapshotMessage.FileEnd(
                proto.getFileEnd().getFile(), proto.getFileEnd().getCrc32C());
        case RESULT ->
            new SnapshotMessage.Result(
                proto.getResult().getDelivered() ? Outcome.DELIVERED : Outcome.REJECTED,
                proto.getResult().getReason());
        case MESSAGE_NOT_SET -> throw new IOException("unknown message type");
      };
    } catch (InvalidProtocolBufferException e) {
      throw new IOException("malformed snapshot message", e);
    }
  }

  private static SnapshotMessage.Begin convertBegin(SnapshotBegin proto) throws IOException {
    if (proto.getFormatVersion() != FORMAT_VERSION) {
      throw new IOException("unsupported snapshot format version " + proto.getFormatVersion());
    }
    Envelope offer = decodeOffer(proto);
    if (proto.getBootEpoch() <= 0
        || proto.getNumber() <= 0
        || proto.getFilesCount() > SnapshotMessage.Begin.MAX_FILES) {
      throw new IOException("snapshot has an invalid id or too many files");
    }
    List<SnapshotFile> files = new ArrayList<>(proto.getFilesCount());
    for (SnapshotBegin.File file : proto.getFilesList()) {
      if (!SnapshotFile.isValidName(file.getName()) || file.getSizeBytes() < 0) {
        throw new IOException("snapshot has an invalid file name or size");
      }
      files.add(new SnapshotFile(file.getName(), file.getSizeBytes()));
    }
    if (!SnapshotMessage.Begin.hasUniqueNames(files)) {
      throw new IOException("snapshot has duplicate file names");
    }
    return new SnapshotMessage.Begin(
        proto.getRepair() ? Kind.REPAIR : Kind.CATCH_UP,
        offer,
        new SnapshotId(offer.from(), proto.getBootEpoch(), proto.getNumber()),
        files);
  }

  private static Envelope decodeOffer(SnapshotBegin proto) throws IOException {
    if (WireCodec.decode(proto.getOffer().toByteArray())
            instanceof WireCodec.Decoded.Messages(var envelopes)
        && envelopes.size() == 1
        && envelopes.getFirst().message() instanceof SnapshotOffer) {
      return envelopes.getFirst();
    }
    throw new IOException("snapshot has no offer");
  }
}
