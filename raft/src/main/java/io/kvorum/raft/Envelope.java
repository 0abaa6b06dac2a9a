package io.kvorum.raft;

import io.kvorum.raft.membership.MemberId;

/// A message together with its sender, recipient and term.
///
/// @param term the sender's term or, for a pre-vote, the term it would campaign in
public record Envelope(MemberId from, MemberId to, long term, RaftMessage message) {}
