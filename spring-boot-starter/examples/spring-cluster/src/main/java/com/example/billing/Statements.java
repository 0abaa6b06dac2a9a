package com.example.billing;

import io.kvorum.spring.LeaderElection;
import io.kvorum.spring.LeaderOnly;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/// A scheduled job that runs on one instance.
@Component
class Statements {
  private final LeaderElection election;
  private final Documents documents;

  Statements(LeaderElection election, Documents documents) {
    this.election = election;
    this.documents = documents;
  }

  @Scheduled(fixedDelayString = "${billing.statement-interval}")
  @LeaderOnly
  void issueStatement() throws InterruptedException {
    documents.issue("statements", election.permit());
  }
}
