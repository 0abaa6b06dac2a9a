/// TCP proxies that inject network faults between real processes.
@NullMarked
package io.kvorum.e2e.proxy;

import org.jspecify.annotations.NullMarked;
