/// Tests a member's files: their permissions, and what happens when they are corrupted or opened by
/// etcd.
@NullMarked
package io.kvorum.e2e.files;

import org.jspecify.annotations.NullMarked;
