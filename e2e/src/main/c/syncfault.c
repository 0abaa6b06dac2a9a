/*
 * An LD_PRELOAD library that delays or fails fsync and fdatasync in one process.
 *
 * SYNC_FAULT names a control file that a test may create, change or delete at any time. While it contains "delay N", every
 * call is delayed by N milliseconds; deleting the file releases the delayed calls. While it contains "fail", every call
 * fails with EIO and syncs nothing.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define POLL_MILLIS 50

/* Applies the configured delay, and returns whether the call should fail. */
static int disturbed(void) {
  char order[32];
  const char *name = getenv("SYNC_FAULT");
  int fd = name ? (int)syscall(SYS_openat, AT_FDCWD, name, O_RDONLY | O_CLOEXEC) : -1;
  if (fd < 0) return 0;
  ssize_t n = read(fd, order, sizeof order - 1);
  close(fd);
  order[n > 0 ? n : 0] = 0;
  if (strncmp(order, "delay ", 6) == 0) {
    for (long millis = atol(order + 6); millis > 0 && access(name, F_OK) == 0; millis -= POLL_MILLIS) {
      struct timespec left = {0, (millis < POLL_MILLIS ? millis : POLL_MILLIS) * 1000000};
      while (nanosleep(&left, &left) != 0 && errno == EINTR) {
      }
    }
  }
  return strncmp(order, "fail", 4) == 0;
}

#define SYNC(name)                                                     \
  int name(int fd) {                                                   \
    static int (*real)(int);                                           \
    if (!real) real = (int (*)(int))dlsym(RTLD_NEXT, #name);           \
    if (disturbed()) {                                                 \
      errno = EIO;                                                     \
      return -1;                                                       \
    }                                                                  \
    return real(fd);                                                   \
  }

SYNC(fsync)
SYNC(fdatasync)
