/// Switches clusters of real etcd members to Kvorum in place, and back (decision 29).
@NullMarked
package io.kvorum.e2e.adoption;

import org.jspecify.annotations.NullMarked;
