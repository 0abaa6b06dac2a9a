/// Emulates the network and the disks of a real deployment on one machine, alike for etcd and
/// Kvorum. The program in `e2e/links` does the work.
@NullMarked
package io.kvorum.benchmarks.emulation;

import org.jspecify.annotations.NullMarked;
