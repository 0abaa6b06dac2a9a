package io.kvorum.server.transport.net;

import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.Reservation;
import java.util.concurrent.Executor;

/// The memory for one large request (decision 13).
///
/// A client can send [PortLimits#STREAM_WINDOW_BYTES] of a request without asking. The transport
/// accepts the rest only once there is memory for all of it, so hundreds of uploads can wait
/// without failing, and each one that proceeds can finish. The memory is requested when half of
/// that window has arrived. Merely announcing a request therefore reserves nothing.
///
/// Confined to the connection's event loop.
public final class RequestReservation {
  private final Reservation reservation;
  private boolean isGranted;
  private boolean isReleased;

  /// @param onGranted resumes the upload
  /// @param onPreempted must reject the request, unless it is complete
  public RequestReservation(
      CallAccount call, long bytes, Executor loop, Runnable onGranted, Runnable onPreempted) {
    this.reservation =
        call.reserve(
            bytes,
            () -> loop.execute(() -> grant(onGranted)),
            () -> loop.execute(() -> runUnlessReleased(onPreempted)));
  }

  /// Returns whether a request of this length needs a reservation.
  public static boolean isLarge(long length) {
    return length > PortLimits.STREAM_WINDOW_BYTES;
  }

  private void grant(Runnable onGranted) {
    isGranted = true;
    runUnlessReleased(onGranted);
  }

  private void runUnlessReleased(Runnable action) {
    if (!isReleased) {
      action.run();
    }
  }

  public boolean isGranted() {
    return isGranted;
  }

  public void release() {
    isReleased = true;
    reservation.release();
  }
}
