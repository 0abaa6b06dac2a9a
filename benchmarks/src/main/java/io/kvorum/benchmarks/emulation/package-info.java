/// Emulates the network, the disks and the memory of a real deployment on one machine, alike for
/// etcd and Kvorum. The program in `e2e/links` adds the delays.
@NullMarked
package io.kvorum.benchmarks.emulation;

import org.jspecify.annotations.NullMarked;
