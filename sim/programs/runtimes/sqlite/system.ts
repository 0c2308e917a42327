// What SQLite's WebAssembly imports: the simulation's clock and random numbers, and copies of the container's database files.
import type { Process } from "../../../docker/kernel/process.ts"
import { textAt } from "../npm/manifest.ts"
import type { CFunction, Coroutine } from "../wasm/coroutine.ts"

const heap_max = 64 * 2 ** 20
/** Emscripten's numbers. */
const [EAGAIN, ENOENT, F_GETLK, F_WRLCK, F_UNLCK] = [6, 44, 12, 1, 2]

/** A copy is read again when a transaction begins, and written back after a commit. */
export interface DatabaseCopy {
  readonly path: string
  /** The container's file when it was last read or written. */
  base?: string | undefined
  data: string
  isLocked?: boolean
  isChanged?: boolean
}

export function systemImports(vm: Coroutine<object>, process: Process, copies: ReadonlyArray<DatabaseCopy>) {
  /** By descriptor. Without a copy it is /dev/urandom. */
  const opened: Array<{ copy: DatabaseCopy | undefined; position: number }> = []
  const fileAt = (fd: number) => opened[fd - 3] ?? { copy: undefined, position: 0 }
  const pathAt = (address: number): string => Buffer.from(vm.cString(address)).toString("latin1")
  const copyAt = (address: number) => copies.find(({ path }) => path === pathAt(address))
  const done = (..._: ReadonlyArray<unknown>): number => 0
  function stat(copy: DatabaseCopy | undefined, address: number): number {
    if (copy === undefined) return -ENOENT
    vm.bytes.fill(0, address, address + 96)
    vm.setWords(address, 1, 0o100644, 1, 0, 0, 0, copy.data.length, 0, 4_096)
    return done(vm.setWords(address + 88, copies.indexOf(copy) + 1))
  }
  /** SQLite itself keeps the connections of one program apart. Of two programs that write at once, the later one gets "database is locked". */
  function lock(copy: DatabaseCopy, command: number, address: number): number {
    const type = vm.view.getInt16(address, true)
    if (command === F_GETLK) return done(vm.view.setInt16(address, F_UNLCK, true))
    const text = textAt(process.files, copy.path)
    if (text !== copy.base && !copy.isChanged && type === F_WRLCK) return -EAGAIN
    if (text !== copy.base && !copy.isLocked) {
      copy.base = text
      // Without its write-ahead log, which needs shared memory.
      copy.data = text[18] === "\x02" ? `${text.slice(0, 18)}\x01\x01${text.slice(20)}` : text
    }
    // A length of 0 stands for the whole file.
    copy.isLocked = type !== F_UNLCK || vm.word(address + 16) !== 0
    return 0
  }
  return {
    __syscall_openat: (_, path = 0) =>
      copyAt(path) || pathAt(path) === "/dev/urandom" ? opened.push({ copy: copyAt(path), position: 0 }) + 2 : -ENOENT,
    __syscall_stat64: (path = 0, address = 0) => stat(copyAt(path), address),
    __syscall_lstat64: (path = 0, address = 0) => stat(copyAt(path), address),
    __syscall_fstat64: (fd = 0, address = 0) => stat(fileAt(fd).copy, address),
    __syscall_fcntl64(fd = 0, command = 0, args = 0) {
      const { copy } = fileAt(fd)
      return copy && command >= F_GETLK ? lock(copy, command, vm.word(args)) : 0
    },
    __syscall_ftruncate64(fd = 0, length = 0) {
      const { copy } = fileAt(fd)
      return done(copy && Object.assign(copy, { data: copy.data.slice(0, Number(length)), isChanged: true }))
    },
    fd_seek(fd = 0, offset = 0, _, result = 0) {
      fileAt(fd).position = Number(offset)
      return done(vm.setWords(result, Number(offset), 0))
    },
    fd_read(fd = 0, vector = 0, _, result = 0) {
      const file = fileAt(fd)
      const length = vm.word(vector + 4)
      const bytes = file.copy
        ? Buffer.from(file.copy.data.slice(file.position, file.position + length), "latin1")
        : Uint8Array.from({ length }, () => process.kernel.random.int(256))
      vm.bytes.set(bytes, vm.word(vector))
      file.position += bytes.length
      return done(vm.setWords(result, bytes.length))
    },
    fd_write(fd = 0, vector = 0, _, result = 0) {
      const { copy, position } = fileAt(fd)
      const text = Buffer.from(vm.bytes.subarray(vm.word(vector), vm.word(vector) + vm.word(vector + 4))).toString(
        "latin1",
      )
      fileAt(fd).position += text.length
      if (copy) {
        const after = position < copy.data.length ? copy.data.slice(position + text.length) : ""
        copy.data =
          (position === copy.data.length ? copy.data : copy.data.slice(0, position).padEnd(position, "\0")) +
          text +
          after
        copy.isChanged = true
      }
      return done(vm.setWords(result, text.length))
    },
    _localtime_js(seconds = 0, address = 0) {
      const date = new Date(Number(seconds) * 1_000)
      const time = [date.getUTCSeconds(), date.getUTCMinutes(), date.getUTCHours()]
      return done(vm.setWords(address, ...time, date.getUTCDate(), date.getUTCMonth(), date.getUTCFullYear() - 1_900))
    },
    environ_sizes_get: (count = 0, size = 0) => done(vm.setWords(count, 0), vm.setWords(size, 0)),
    emscripten_resize_heap: (bytes = 0) => (bytes >>> 0 > heap_max ? 0 : 1 + done(vm.growTo(bytes))),
    emscripten_date_now: () => process.kernel.wallClock,
    __syscall_faccessat: () => -ENOENT,
    __syscall_unlinkat: () => -ENOENT,
    __syscall_geteuid32: () => 1,
    ...Object.fromEntries(["fd_close", "fd_sync", "environ_get", "_tzset_js"].map((name) => [name, done])),
  } satisfies Record<string, CFunction>
}
