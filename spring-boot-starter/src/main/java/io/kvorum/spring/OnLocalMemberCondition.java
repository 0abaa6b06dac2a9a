package io.kvorum.spring;

import java.nio.file.Files;
import java.nio.file.Path;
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
    if (!properties.usesEmbeddedCluster()) {
      return ConditionOutcome.noMatch("the cluster is external");
    }
    // Spring Boot binds such a placeholder literally, so it would become the password.
    String password = properties.embedded().rootPassword();
    Assert.state(
        password == null || !password.matches("\\$\\{.*}"),
        "kvorum.embedded.root-password is an unresolved placeholder");
    if (properties.localMember().isEmpty()) {
      // It would be ready as a client, while the cluster may still count on its vote.
      String directory = properties.embedded().dataDirectory();
      Assert.state(
          directory == null || !Files.exists(Path.of(directory, "member")),
          properties.effectiveInstanceName()
              + " is not in kvorum.embedded.members, but has a member's data; list it, or remove"
              + " the member from the cluster and then delete "
              + directory);
      return ConditionOutcome.noMatch("this instance is only a client");
    }
    Assert.state(
        ClassUtils.isPresent("io.kvorum.embedded.DurableMember", context.getClassLoader()),
        "an instance in kvorum.embedded.members requires the dependency io.kvorum:kvorum-embedded");
    return ConditionOutcome.match("this instance is listed in kvorum.embedded.members");
  }
}
