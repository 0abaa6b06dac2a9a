/// Superclasses for the beans of tests in another package.
package io.kvorum.spring.inherited;
