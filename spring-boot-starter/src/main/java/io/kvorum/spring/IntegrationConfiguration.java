package io.kvorum.spring;

import io.kvorum.client.KvorumClient;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.locks.LockRegistry;

/// Adds the lock registry and the leader events if the application has Spring Integration.
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(LockRegistry.class)
final class IntegrationConfiguration {
  @Bean
  @ConditionalOnMissingBean(LockRegistry.class)
  KvorumLockRegistry kvorumLockRegistry(KvorumClient client) {
    return new KvorumLockRegistry(client, "locks/");
  }

  @Bean
  LeaderElection.Observer kvorumLeaderEvents(ApplicationEventPublisher events) {
    return new LeaderElection.Observer() {
      @Override
      public void onElected(String election, Term term) {
        events.publishEvent(new OnGrantedEvent(this, new TermContext(election, term), election));
      }

      @Override
      public void onRevoked(String election, Term term) {
        events.publishEvent(new OnRevokedEvent(this, new TermContext(election, term), election));
      }
    };
  }

  private record TermContext(String election, Term term) implements Context {
    @Override
    public boolean isLeader() {
      return term.isCurrent();
    }

    @Override
    public void yield() {
      term.permit().close();
    }

    @Override
    public String getRole() {
      return election;
    }
  }
}
