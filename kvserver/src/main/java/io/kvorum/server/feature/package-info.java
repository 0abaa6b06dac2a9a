/// The interfaces through which a feature extends the server (decision 30). Start at [Feature].
///
/// ```
/// Feature --configure--> ServerExtension --attach(MemberContext)--> MemberExtension
/// ```
@NullMarked
package io.kvorum.server.feature;

import org.jspecify.annotations.NullMarked;
