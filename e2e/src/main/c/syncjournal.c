/*
 * An LD_PRELOAD library that records which bytes a process writes and which it syncs. After killing the process, a test
 * undoes the unsynced writes to simulate a power failure.
 *
 * SYNC_JOURNAL names the journal, and SYNC_ROOT the directory to track. The journal is unbuffered, so it is complete even
 * after SIGKILL. It has one line per event:
 *
 *   W <file> <offset>            the file is about to be written
 *   O <file> <offset> <length> <saved>
 *                                bytes are about to be overwritten; their old values are at offset <saved> of SYNC_UNDO
 *   S <file> <size>              all earlier writes to the file were synced
 *   T <file> <size>              the file was truncated or extended
 *
 * Files are identified by inode number and creation time, because files get renamed and inodes get reused.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <unistd.h>

static int journal = -1;
static int undo = -1;
static long long undo_size;
static const char *root;
static size_t root_length;

__attribute__((constructor)) static void open_journal(void) {
  const char *name = getenv("SYNC_JOURNAL");
  root = getenv("SYNC_ROOT");
  const char *undo_name = getenv("SYNC_UNDO");
  if (name && root && undo_name) {
    undo = (int)syscall(SYS_openat, AT_FDCWD, undo_name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    root_length = strlen(root);
    journal = (int)syscall(SYS_openat, AT_FDCWD, name, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
  }
}

/* Looks up the identity and size of a file. Returns false unless it is a regular file under SYNC_ROOT. */
static int name_of(int fd, char *name, size_t room, long long *size) {
  char link[64], path[PATH_MAX];
  struct statx status;
  if (journal < 0) return 0;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t n = readlink(link, path, PATH_MAX - 1);
  if (n <= 0) return 0;
  path[n] = 0;
  if (strncmp(path, root, root_length) != 0) return 0;
  if (statx(fd, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, &status) != 0) return 0;
  if (!S_ISREG(status.stx_mode)) return 0;
  *size = (long long)status.stx_size;
  snprintf(name, room, "%llu-%lld%09u", (unsigned long long)status.stx_ino,
           (long long)status.stx_btime.tv_sec, status.stx_btime.tv_nsec);
  return 1;
}

static void say(const char *format, ...) {
  char line[160];
  va_list arguments;
  va_start(arguments, format);
  int n = vsnprintf(line, sizeof line, format, arguments);
  va_end(arguments);
  if (n > 0) syscall(SYS_write, journal, line, (size_t)n);
}

/* Records a write, and saves the bytes that it will replace. Reopens the file, because fd may be write-only. */
static void save(int fd, off_t offset, size_t length) {
  char name[64], link[64];
  long long size;
  if (length == 0 || !name_of(fd, name, sizeof name, &size)) return;
  say("W %s %lld\n", name, (long long)offset);
  if (offset >= size) return;
  if ((long long)length > size - offset) length = (size_t)(size - offset);
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  int source = open(link, O_RDONLY | O_CLOEXEC);
  char *old = malloc(length);
  long long saved = __atomic_fetch_add(&undo_size, (long long)length, __ATOMIC_RELAXED);
  if (!old || pread(source, old, length, offset) != (ssize_t)length) abort();
  if (syscall(SYS_pwrite64, undo, old, length, saved) != (long)length) abort();
  free(old);
  close(source);
  say("O %s %lld %zu %lld\n", name, (long long)offset, length, saved);
}

static off_t position(int fd) {
  int flags = fcntl(fd, F_GETFL);
  if (flags >= 0 && (flags & O_APPEND)) return lseek(fd, 0, SEEK_END);
  return lseek(fd, 0, SEEK_CUR);
}

#define REAL(type, name, ...) \
  static type (*real)(__VA_ARGS__); \
  if (!real) real = (type(*)(__VA_ARGS__))dlsym(RTLD_NEXT, #name)

ssize_t write(int fd, const void *bytes, size_t n) {
  REAL(ssize_t, write, int, const void *, size_t);
  if (journal >= 0) save(fd, position(fd), n);
  return real(fd, bytes, n);
}

ssize_t pwrite64(int fd, const void *bytes, size_t n, off64_t at) {
  REAL(ssize_t, pwrite64, int, const void *, size_t, off64_t);
  save(fd, at, n);
  return real(fd, bytes, n, at);
}

ssize_t pwrite(int fd, const void *bytes, size_t n, off_t at) { return pwrite64(fd, bytes, n, at); }

ssize_t writev(int fd, const struct iovec *parts, int n) {
  REAL(ssize_t, writev, int, const struct iovec *, int);
  size_t length = 0;
  for (int i = 0; i < n; i++) length += parts[i].iov_len;
  if (journal >= 0) save(fd, position(fd), length);
  return real(fd, parts, n);
}

static void synced(int fd, int result) {
  char name[64];
  long long size;
  if (result == 0 && name_of(fd, name, sizeof name, &size)) say("S %s %lld\n", name, size);
}

int fsync(int fd) {
  REAL(int, fsync, int);
  int result = real(fd);
  synced(fd, result);
  return result;
}

int fdatasync(int fd) {
  REAL(int, fdatasync, int);
  int result = real(fd);
  synced(fd, result);
  return result;
}

int ftruncate64(int fd, off64_t length) {
  REAL(int, ftruncate64, int, off64_t);
  int result = real(fd, length);
  char name[64];
  long long size;
  if (result == 0 && name_of(fd, name, sizeof name, &size)) say("T %s %lld\n", name, (long long)length);
  return result;
}

int ftruncate(int fd, off_t length) { return ftruncate64(fd, length); }
