/// Runs the Java snippets of the README and of the guides. `SnippetsTest` checks that the documents
/// and the code agree.
@NullMarked
package io.kvorum.e2e.guides;

import org.jspecify.annotations.NullMarked;
