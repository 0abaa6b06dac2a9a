package io.kvorum.server.admission;

/// What a [Reservation] is for. Each purpose has its own limit and queue, because a call can hold
/// its request while it waits to respond. With one queue, such calls could wait for each other.
public enum Purpose {
  /// A large request that is being received or executed.
  REQUEST,
  /// A response or an event that its client has yet to read, or the objects to build one from.
  RESPONSE
}
