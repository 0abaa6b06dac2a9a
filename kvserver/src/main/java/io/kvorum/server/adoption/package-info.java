/// Agrees with the other members on how etcd's data directories are taken over (decision 66).
/// [Adoption] polls the peers on the thread that starts the member, and [AdoptionPolicy] decides.
@NullMarked
package io.kvorum.server.adoption;

import org.jspecify.annotations.NullMarked;
