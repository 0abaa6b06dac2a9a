package io.kvorum.client;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/// Marks a test that runs once against Kvorum and once against etcd. It can declare parameters of
/// the types [KvorumClient] and [TestNamespace], and so can its `@BeforeEach` methods.
///
/// Each server is shared by all tests, so a test must not compact it or depend on its revision. For
/// faults, use `@KvorumTest`.
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith(ContractExtension.class)
@interface ContractTest {}
