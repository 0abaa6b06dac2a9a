/// `kvorum snapshot revert`, which hands a data directory back to etcd.
@NullMarked
package io.kvorum.cli.adoption;

import org.jspecify.annotations.NullMarked;
