package io.kvorum.spring;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/// Matches if this instance is to run a member.
final class OnLocalMemberCondition extends SpringBootCondition {
  @Override
  public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata bean) {
    KvorumProperties properties =
        Binder.get(context.getEnvironment()).bindOrCreate("kvorum", KvorumProperties.class);
    if (properties.localMember().isEmpty()) {
      return ConditionOutcome.noMatch("this instance is only a client");
    }
    Assert.state(
        ClassUtils.isPresent("io.kvorum.embedded.DurableMember", context.getClassLoader()),
        "an instance in kvorum.embedded.members requires the dependency io.kvorum:kvorum-embedded");
    return ConditionOutcome.match("this instance is listed in kvorum.embedded.members");
  }
}
