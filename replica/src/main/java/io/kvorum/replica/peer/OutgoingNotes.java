package io.kvorum.replica.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.kvorum.invariant.Invariant;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec;
import io.kvorum.replica.proto.peer.Answer;
import io.kvorum.replica.proto.peer.Note;
import io.kvorum.replica.proto.peer.Question;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Buffers outbound peer requests and responses. Each [#take] packs those for the same member into
/// as few messages as the maximum message size allows.
///
/// The buffer is bounded indirectly, by the limits on in-flight outbound and inbound requests.
/// Thread-safe.
final class OutgoingNotes {
  /// The maximum encoding overhead of a field: two bytes for the tag and three for the length.
  private static final int FIELD_BYTES = 5;

  private final Object lock = new Object();

  @GuardedBy("lock")
  private Map<MemberId, Waiting> waiting = new TreeMap<>();

  /// A message and its recipient.
  record Addressed(MemberId to, Note note) {}

  void add(MemberId to, Question question) {
    checkLength(question);
    synchronized (lock) {
      waitingFor(to).questions.add(question);
    }
  }

  void add(MemberId to, Answer answer) {
    checkLength(answer);
    synchronized (lock) {
      waitingFor(to).answers.add(answer);
    }
  }

  /// Drains the buffer, preserving the order for each member.
  List<Addressed> take() {
    Map<MemberId, Waiting> taken;
    synchronized (lock) {
      if (waiting.isEmpty()) {
        return List.of();
      }
      taken = waiting;
      waiting = new TreeMap<>();
    }
    List<Addressed> notes = new ArrayList<>();
    taken.forEach((to, gathered) -> pack(to, gathered, notes));
    return notes;
  }

  private static void pack(MemberId to, Waiting gathered, List<Addressed> notes) {
    Note.Builder note = Note.newBuilder();
    int bytes = 0;
    for (Answer answer : gathered.answers) {
      bytes += FIELD_BYTES + answer.getSerializedSize();
      if (bytes > WireCodec.NOTE_BYTES) {
        notes.add(new Addressed(to, note.build()));
        note.clear();
        bytes = FIELD_BYTES + answer.getSerializedSize();
      }
      note.addAnswers(answer);
    }
    for (Question question : gathered.questions) {
      bytes += FIELD_BYTES + question.getSerializedSize();
      if (bytes > WireCodec.NOTE_BYTES) {
        notes.add(new Addressed(to, note.build()));
        note.clear();
        bytes = FIELD_BYTES + question.getSerializedSize();
      }
      note.addQuestions(question);
    }
    notes.add(new Addressed(to, note.build()));
  }

  private static void checkLength(MessageLite part) {
    Invariant.check(
        FIELD_BYTES + part.getSerializedSize() <= WireCodec.NOTE_BYTES,
        "%d bytes exceed the maximum peer message size",
        part.getSerializedSize());
  }

  @GuardedBy("lock")
  private Waiting waitingFor(MemberId to) {
    return waiting.computeIfAbsent(to, key -> new Waiting());
  }

  private static final class Waiting {
    final List<Question> questions = new ArrayList<>();
    final List<Answer> answers = new ArrayList<>();
  }
}
