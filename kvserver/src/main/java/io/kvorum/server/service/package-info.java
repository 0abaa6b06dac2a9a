/// etcd's gRPC services, one in each subpackage.
@NullMarked
package io.kvorum.server.service;

import org.jspecify.annotations.NullMarked;
