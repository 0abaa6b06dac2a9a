/// Compares the Spring Boot starter with Spring Cloud Consul. Start reading at
/// [io.kvorum.benchmarks.spring.CompareSpring].
@NullMarked
package io.kvorum.benchmarks.spring;

import org.jspecify.annotations.NullMarked;
