import { execFileSync } from "node:child_process"
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

/**
 * A library that keeps, in the folder FLUSHED_FILES, what a disk would hold of each file. A copy is named after the file's
 * inode and time of birth, so it follows renames. NAME.dirty lists the ranges that pwrite has changed since the last flush.
 * A file without such a list is copied whole.
 */
const source = `
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

struct range { long long start, length; };

static int is_file(int fd, struct statx *file) {
  return syscall(SYS_statx, fd, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, file) == 0 && S_ISREG(file->stx_mode);
}

static int open_record(const struct statx *file, const char *suffix, int flags) {
  char path[4096];
  long long born = file->stx_btime.tv_sec * 1000000000LL + file->stx_btime.tv_nsec;
  snprintf(path, sizeof path, "%s/%llu-%lld%s", getenv("FLUSHED_FILES"), file->stx_ino, born, suffix);
  return open(path, flags | O_CLOEXEC, 0600);
}

static void copy_range(int from, int to, struct range range) {
  off_t at = range.start, end = range.start + range.length;
  lseek(to, at, SEEK_SET);
  for (ssize_t count = 1; at < end && count > 0;)
    if ((count = sendfile(to, from, &at, end - at)) < 0) abort();
}

static void copy_flushed(int fd, const struct statx *file, int dirty) {
  // Closing a second descriptor would release SQLite's locks, so only a file that is not open for reading is opened again.
  char path[64];
  sprintf(path, "/proc/self/fd/%d", fd);
  int from = (fcntl(fd, F_GETFL) & O_ACCMODE) == O_WRONLY ? open(path, O_RDONLY | O_CLOEXEC) : fd;
  int to = open_record(file, "", O_WRONLY | O_CREAT);
  struct range range = {0, file->stx_size};
  if (dirty < 0) copy_range(from, to, range);
  else while (read(dirty, &range, sizeof range) == sizeof range) copy_range(from, to, range);
  if (ftruncate(to, file->stx_size) != 0) abort();
  close(to);
  if (from != fd) close(from);
}

int fsync(int fd) {
  int result = syscall(SYS_fsync, fd), error = errno;
  struct statx file;
  if (is_file(fd, &file)) {
    int dirty = open_record(&file, ".dirty", O_RDWR);
    if (result == 0) copy_flushed(fd, &file, dirty);
    // As in Linux, the writes before a failed flush count as clean, and never reach the disk.
    if (dirty >= 0 && (ftruncate(dirty, 0) != 0 || close(dirty) != 0)) abort();
  }
  errno = error;
  return result;
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t start) {
  struct statx file;
  if (is_file(fd, &file)) {
    struct range range = {start, length};
    int dirty = open_record(&file, ".dirty", O_WRONLY | O_CREAT | O_APPEND);
    if (write(dirty, &range, sizeof range) != sizeof range) abort();
    close(dirty);
  }
  return syscall(SYS_pwrite64, fd, bytes, length, start);
}

int fdatasync(int fd) { return fsync(fd); }
ssize_t pwrite(int fd, const void *bytes, size_t length, off_t start) { return pwrite64(fd, bytes, length, start); }
`

const range_bytes = 16

/**
 * Lets a process lose the writes that it has not flushed. Names of files always survive, as if each folder were flushed at once.
 * It needs Linux and a C compiler.
 */
export class WriteCache {
  readonly #folder = mkdtempSync(join(tmpdir(), "drydock-cache-"))
  readonly #flushed = join(this.#folder, "flushed")
  /** The variables that make a process use it. */
  readonly environment = { LD_PRELOAD: join(this.#folder, "cache.so"), FLUSHED_FILES: this.#flushed }

  constructor() {
    mkdirSync(this.#flushed)
    if (statSync(this.#flushed).birthtimeMs === 0) throw new Error(`files in ${tmpdir()} have no time of birth`)
    execFileSync("cc", ["-shared", "-fPIC", "-x", "c", "-o", this.environment.LD_PRELOAD, "-"], { input: source })
  }

  /**
   * Puts the files below a folder back to what was flushed, after the process has been killed.
   * `survives` decides for each unflushed pwrite whether the kernel had written it anyway.
   */
  lose(folder: string, survives: () => boolean = () => false): void {
    for (const entry of readdirSync(folder, { withFileTypes: true, recursive: true })) {
      if (entry.isFile()) this.#restore(join(entry.parentPath, entry.name), survives)
    }
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #restore(path: string, survives: () => boolean): void {
    const { ino, birthtimeNs } = statSync(path, { bigint: true })
    const copy = join(this.#flushed, `${ino}-${birthtimeNs}`)
    const cached = readFileSync(path)
    const flushed = contentOf(copy)
    const disk = Buffer.concat([flushed], Math.max(flushed.length, cached.length))
    let length = flushed.length

    const dirty = contentOf(`${copy}.dirty`)
    for (let at = 0; at < dirty.length; at += range_bytes) {
      const start = Number(dirty.readBigInt64LE(at))
      const end = start + Number(dirty.readBigInt64LE(at + 8))
      if (end > cached.length || !survives()) continue
      cached.copy(disk, start, start, end)
      length = Math.max(length, end)
    }

    for (const file of [path, copy]) writeFileSync(file, disk.subarray(0, length))
    rmSync(`${copy}.dirty`, { force: true })
  }
}

const contentOf = (path: string): Buffer => (existsSync(path) ? readFileSync(path) : Buffer.alloc(0))
