/// Checks the client's guarantees under random faults. Start reading at [ClientUnderFaultsIT].
package io.kvorum.client.faults;
