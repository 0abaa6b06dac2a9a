package io.kvorum.e2e.scaling;

/// Counts loop iterations on the threads that all clients share, and on the read pools.
/// [MeterAgent] inserts the calls.
///
/// The JDK's collections call this class too, so it is on the boot class path, and must use none of
/// them.
@SuppressWarnings("MutablePublicArray") // instrumented code in every package uses them
public final class LoopCounter {
  /// The names of the threads that are metered. Each starts with one of these.
  public static final String[] THREADS = {"client-", "peer", "apply", "small-read-", "bulk-read-"};

  /// The iterations so far, by thread and method. The threads of a pool can lose some of each
  /// other's updates, which only makes a test stricter.
  public static final long[][] COUNTS = new long[THREADS.length][1 << 15];

  private static final byte UNKNOWN = 0;
  private static final byte NOT_METERED = -1;

  /// One more than the thread's index in [#THREADS], by thread ID.
  private static final byte[] ROWS = new byte[1 << 16];

  private LoopCounter() {}

  /// Counts one iteration of a loop in the method with this number.
  public static void count(int method) {
    Thread thread = Thread.currentThread();
    int id = (int) thread.threadId() & (ROWS.length - 1);
    if (ROWS[id] == UNKNOWN) {
      int index = indexOf(thread.getName());
      ROWS[id] = index < 0 ? NOT_METERED : (byte) (index + 1);
    }
    if (ROWS[id] != NOT_METERED) {
      COUNTS[ROWS[id] - 1][method]++;
    }
  }

  /// Returns a thread's index in [#THREADS], or -1 if it is not metered.
  private static int indexOf(String threadName) {
    for (int i = 0; i < THREADS.length; i++) {
      if (THREADS[i].endsWith("-")
          ? threadName.startsWith(THREADS[i])
          : threadName.equals(THREADS[i])) {
        return i;
      }
    }
    return -1;
  }
}
