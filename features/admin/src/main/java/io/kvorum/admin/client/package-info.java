/// The client side of the admin API, for the command line and the console. Start with
/// [io.kvorum.admin.client.AdminClient].
@NullMarked
package io.kvorum.admin.client;

import org.jspecify.annotations.NullMarked;
