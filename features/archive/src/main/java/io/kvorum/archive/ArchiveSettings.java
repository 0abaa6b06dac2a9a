package io.kvorum.archive;

import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The destinations and recipients that the members have published when they last started.
record ArchiveSettings(Membership membership) {
  /// Returns whether enough members have started that one with wrong settings would stand out.
  boolean isKnown() {
    return 2 * started().count()
        > membership.getMembersList().stream().filter(it -> !it.getLearner()).count();
  }

  boolean hasRecipients() {
    return started().anyMatch(member -> !member.getArchiveKeyId().isEmpty());
  }

  /// Says what each member has, if they disagree.
  Optional<String> findMismatch() {
    if (started().map(ArchiveSettings::describe).distinct().count() <= 1) {
      return Optional.empty();
    }
    return Optional.of(
        started()
            .map(it -> it.getName() + " has " + describe(it))
            .sorted()
            .collect(Collectors.joining("; ")));
  }

  private Stream<Member> started() {
    return membership.getMembersList().stream().filter(member -> member.getClientUrlsCount() > 0);
  }

  private static String describe(Member member) {
    if (member.getArchive().isEmpty()) {
      return "no archive";
    }
    return member.getArchive()
        + (member.getArchiveKeyId().isEmpty()
            ? " without recipients"
            : " with the recipients " + member.getArchiveKeyId());
  }
}
