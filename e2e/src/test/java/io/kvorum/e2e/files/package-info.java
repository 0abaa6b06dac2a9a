/// Tests of a member's files: their modes, and what happens when they are damaged or etcd finds
/// them.
@NullMarked
package io.kvorum.e2e.files;

import org.jspecify.annotations.NullMarked;
