/// The interfaces through which a feature extends the server (decision 30). Start at [Feature].
///
/// ```
/// Feature --configure--> ServerExtension --attach(MemberContext)--> MemberExtension
/// ```
///
/// A feature has one part for each lifetime: [Feature] for the program, [ServerExtension] for one
/// server, and [MemberExtension] for one member, of which a repair starts another. It has no
/// threads of its own, and runs its tasks under a [FeatureSupervisor]. Whatever must survive a
/// restart of those tasks belongs in the replicated state. An exception on `apply` is always fatal,
/// so a feature must not propose outside input that its command cannot handle.
@NullMarked
package io.kvorum.server.feature;

import org.jspecify.annotations.NullMarked;
