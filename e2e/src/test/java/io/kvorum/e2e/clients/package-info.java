/// Tests a real server with third-party clients and clients generated from our proto files, none of
/// which are Kvorum-aware. If a tool is missing, its test is skipped with the name of the package
/// to install.
@NullMarked
package io.kvorum.e2e.clients;

import org.jspecify.annotations.NullMarked;
