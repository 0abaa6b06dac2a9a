/// Tests a real server with clients that others have written, or that users generate from our proto
/// files. These clients know nothing of Kvorum. If a program is missing, its test is skipped and
/// names the package to install.
@NullMarked
package io.kvorum.e2e.clients;

import org.jspecify.annotations.NullMarked;
