/// Sorts more rows than fit in memory. A store is in key order and a backup in revision order, so
/// turning either into the other takes an [io.kvorum.mvcc.sort.ExternalSorter].
@NullMarked
package io.kvorum.mvcc.sort;

import org.jspecify.annotations.NullMarked;
