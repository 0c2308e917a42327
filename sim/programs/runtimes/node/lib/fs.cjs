const { dirname, join, resolve } = require("node:path")
const { Readable, Writable } = require("node:stream")
const { call, nodeError, notSimulated, send, systemError, withCallback } = require("internal/system")
const { bufferOf } = require("internal/web")

const kinds = {
  File: 0o100000,
  Directory: 0o040000,
  SymbolicLink: 0o120000,
  CharacterDevice: 0o020000,
  BlockDevice: 0o060000,
  FIFO: 0o010000,
  Socket: 0o140000,
}

class Stats {
  constructor({ time, ...more }) {
    Object.assign(this, { dev: 1, ino: 0, nlink: 1, blksize: 4096 }, more)
    for (const name of ["atime", "mtime", "ctime", "birthtime"])
      Object.assign(this, { [name]: new Date(time), [`${name}Ms`]: time })
  }
}
for (const [name, bits] of Object.entries(kinds))
  Stats.prototype[`is${name}`] = function () {
    return (this.mode & 0o170000) === bits
  }

class Dirent extends Stats {}

/** Open files by descriptor: their path and position. */
const opened = new Map([1, 2].map((fd) => [fd, { path: `/dev/fd/${fd}`, appends: true }]))
let lastDescriptor = 16

function fileOf(fd) {
  if (!opened.has(fd)) throw systemError("EBADF: bad file descriptor", "EBADF")
  return opened.get(fd)
}

function pathOf(given) {
  if (typeof given === "number") return fileOf(given).path
  if (typeof given === "string" || Buffer.isBuffer(given)) return String(given)
  if (given instanceof URL) return decodeURIComponent(given.pathname)
  throw nodeError(
    "ERR_INVALID_ARG_TYPE",
    `The "path" argument must be of type string or an instance of Buffer or URL. Received ${given}`,
    TypeError,
  )
}

/** A system call on a path, whose error names `syscall` as Node's does. */
function onPath(syscall, name, given, args = [], data = "") {
  const path = pathOf(given)
  try {
    return send(data, name, path, ...args) ?? undefined
  } catch ({ message, code }) {
    throw systemError(`${message}, ${syscall} '${path}'`, code, { syscall, path })
  }
}

const optionsOf = (options) => (typeof options === "string" ? { encoding: options } : (options ?? {}))
const existsSync = (path) => Boolean(path) && call("type", pathOf(path)) !== null
const statOf = (syscall) => (path, options) =>
  options?.throwIfNoEntry === false && !existsSync(path)
    ? undefined
    : new Stats(onPath(syscall, "stat", path, [syscall === "stat"]))

function readInput(max) {
  for (;;) {
    const data = call("read", 0, max)
    if (data) return data
    call("poll", [0], [], null, true)
  }
}

function* input() {
  for (let data = readInput(); data.length > 0; data = readInput()) yield data
}

/** The letters for the bits of `open`. */
function flagOf(bits, exists) {
  const has = (name) => (bits & constants[name]) !== 0
  if (!exists && !has("O_CREAT")) return "r"
  return (has("O_APPEND") ? "a" : has("O_TRUNC") || !exists ? "w" : "r") + (has("O_EXCL") ? "wx" : "")
}

/** Each is there with Sync, with a callback and with a promise. */
const operations = {
  ...{ stat: statOf("stat"), fstat: statOf("stat"), lstat: statOf("lstat"), fsync() {}, fdatasync() {} },
  access: (path, mode) => onPath("access", "access", path, [mode]),
  realpath: (path) => onPath("realpath", "realpath", path),
  readlink: (path) => onPath("readlink", "readlink", path),
  unlink: (path) => onPath("unlink", "remove", path),
  rename: (from, to) => onPath("rename", "rename", from, [pathOf(to)]),
  symlink: (target, path) => onPath("symlink", "symlink", target, [pathOf(path)]),
  chmod: (path, mode) => onPath("chmod", "chmod", path, [typeof mode === "string" ? Number.parseInt(mode, 8) : mode]),
  chown: (path, uid, gid) => onPath("chown", "chown", path, [uid, gid]),
  readFile(path, options) {
    const { encoding } = optionsOf(options)
    const data =
      path === 0 || path === "/dev/stdin" ? Buffer.concat([...input()]) : bufferOf(onPath("open", "readFile", path))
    return encoding ? data.toString(encoding) : data
  },
  writeFile(path, data, options) {
    const { encoding, flag = typeof path === "number" ? "a" : "w", mode } = optionsOf(options)
    if (flag.includes("x") && existsSync(path))
      throw systemError(`EEXIST: file already exists, open '${path}'`, "EEXIST", { syscall: "open", path })
    onPath("open", "writeFile", path, [flag.includes("a") ? "append" : "write"], bufferOf(data, encoding))
    if (mode) operations.chmod(path, mode)
  },
  appendFile: (path, data, options) => operations.writeFile(path, data, { flag: "a", ...optionsOf(options) }),
  copyFile: (from, to) => operations.writeFile(to, operations.readFile(from)),
  truncate: (path, length = 0) => operations.writeFile(path, operations.readFile(path).subarray(0, length)),
  ftruncate: (fd, length) => operations.truncate(fd, length),
  fchmod: (fd, mode) => operations.chmod(fd, mode),
  fchown: (fd, uid, gid) => operations.chown(fd, uid, gid),
  utimes: (path, _, time) => onPath("utime", "utime", path, [time instanceof Date ? +time : time * 1e3]),
  futimes: (...args) => operations.utimes(...args),
  writev: (fd, buffers, position) => operations.write(fd, Buffer.concat(buffers), 0, undefined, position),
  link() {
    throw notSimulated("a hard link")
  },
  opendir(path, options) {
    const entries = operations.readdir(path, { ...options, withFileTypes: true })
    const readSync = () => entries.shift() ?? null
    const later = (run) => (callback) => (callback ? withCallback(run)(callback) : Promise.resolve(run()))
    return {
      ...{ path, readSync, read: later(readSync), closeSync() {}, close: later(() => {}) },
      async *[Symbol.asyncIterator]() {
        yield* entries
      },
    }
  },
  readdir(path, options) {
    const parentPath = pathOf(path)
    return onPath("scandir", "scandir", path).flatMap((name) => {
      if (!options?.withFileTypes && !options?.recursive) return name
      const entry = Object.assign(new Dirent(onPath("lstat", "stat", join(parentPath, name), [false])), {
        name,
        parentPath,
        path: parentPath,
      })
      const below = options.recursive && entry.isDirectory() ? operations.readdir(join(parentPath, name), options) : []
      return options.withFileTypes ? [entry, ...below] : [name, ...below.map((one) => join(name, one))]
    })
  },
  mkdir(path, options) {
    if (options?.recursive && call("type", pathOf(path)) === "folder") return
    if (options?.recursive) operations.mkdir(dirname(pathOf(path)), options)
    onPath("mkdir", "mkdir", path)
  },
  mkdtemp(prefix) {
    const path = prefix + bufferOf(call("random", 3)).toString("hex")
    operations.mkdir(path)
    return path
  },
  rm(path, options) {
    if (options?.force && !existsSync(path)) return
    if (options?.recursive && operations.lstat(path).isDirectory())
      for (const name of operations.readdir(path)) operations.rm(join(pathOf(path), name), { recursive: true })
    onPath("rm", "remove", path)
  },
  rmdir: (path, options) => operations.rm(path, options),
  cp(from, to) {
    if (!operations.stat(from).isDirectory()) return operations.copyFile(from, to)
    operations.mkdir(to, { recursive: true })
    for (const name of operations.readdir(from)) operations.cp(join(from, name), join(to, name))
  },
  open(path, given) {
    const flag = typeof given === "number" ? flagOf(given, existsSync(path)) : given
    if (/[wa]/.test(flag ?? "r")) operations.writeFile(path, "", { flag })
    else onPath("open", "access", path, [4])
    opened.set(++lastDescriptor, { path: resolve(pathOf(path)), position: 0, appends: /a/.test(flag) })
    return lastDescriptor
  },
  close: (fd) => void opened.delete(fd),
  read(fd, buffer, offset = 0, length = buffer.length - offset, position = null) {
    if (length === 0) return 0
    const data =
      fd === 0 ? readInput(length) : onPath("read", "readFile", fd, [position ?? fileOf(fd).position, length])
    if (position === null && fd !== 0) fileOf(fd).position += data.length
    buffer.set(data, offset)
    return data.length
  },
  write(fd, given, ...more) {
    const file = fileOf(fd)
    const [offset = 0, length = given.length] = more
    const [data, position] =
      typeof given === "string"
        ? [Buffer.from(given, more[1]), more[0]]
        : [given.subarray(offset, offset + length), more[2]]
    if (fd <= 2) send(data, "print", fd)
    else onPath("write", "writeFile", fd, [file.appends ? "append" : (position ?? file.position)], data)
    if (typeof position !== "number") file.position += data.length
    return data.length
  },
}

/** What both streams have: they open their file first, and close it last. */
const fileStream = (Stream, defaultFlags) =>
  class extends Stream {
    constructor(path, given) {
      const { encoding, flags = defaultFlags, fd, start = 0, end = Number.POSITIVE_INFINITY } = optionsOf(given)
      super({ encoding })
      Object.assign(this, { path, flags, fd, position: start, last: end })
    }
    _construct(done) {
      if (this.fd !== undefined) return done()
      fs.open(this.path, this.flags, (error, fd) => {
        this.fd = fd
        done(error)
        if (!error) for (const name of ["open", "ready"]) this.emit(name, fd)
      })
    }
    _destroy(error, done) {
      operations.close(this.fd)
      done(error)
    }
    close(done) {
      return this.end ? this.end(done) : this.destroy(null, done)
    }
  }

class ReadStream extends fileStream(Readable, "r") {
  _read() {
    const length = Math.min(65_536, this.last - this.position + 1)
    const data = length > 0 ? onPath("read", "readFile", this.fd, [this.position, length]) : []
    this.position += data.length
    this.push(data.length > 0 ? bufferOf(data) : null)
  }
}

class WriteStream extends fileStream(Writable, "w") {
  bytesWritten = 0

  _write(chunk, _, done) {
    this.bytesWritten += chunk.length
    fs.write(this.fd, chunk, done)
  }
}

const constants = {
  F_OK: 0,
  X_OK: 1,
  W_OK: 2,
  R_OK: 4,
  O_RDONLY: 0,
  O_WRONLY: 1,
  O_RDWR: 2,
  O_CREAT: 64,
  O_EXCL: 128,
  O_TRUNC: 512,
  O_APPEND: 1024,
  S_IFMT: 0o170000,
  S_IFREG: kinds.File,
  S_IFDIR: kinds.Directory,
  S_IFLNK: kinds.SymbolicLink,
  COPYFILE_EXCL: 1,
}
const promises = { constants }
const fs = {
  ...{ ...constants, constants, promises, Stats, Dirent, ReadStream, WriteStream, existsSync },
  exists: (path, callback) => void setImmediate(callback, existsSync(path)),
  createReadStream: (...args) => new ReadStream(...args),
  createWriteStream: (...args) => new WriteStream(...args),
}
for (const name of ["watch", "watchFile", "unwatchFile"])
  fs[name] = (...args) => require("internal/watch")[name](...args)
for (const [name, operation] of Object.entries(operations)) {
  fs[`${name}Sync`] = operation
  fs[name] = withCallback(operation)
  promises[name] = require("node:util").promisify(fs[name])
}
for (const [name, count] of Object.entries({ read: "bytesRead", write: "bytesWritten" })) {
  const plain = fs[name]
  fs[name] = (fd, buffer, ...more) => {
    const callback = more.pop()
    plain(fd, buffer, ...more, (error, length) => callback(error, length, buffer))
  }
  fs[name][Symbol.for("nodejs.util.promisify.custom")] = async (fd, buffer, ...more) => ({
    [count]: operations[name](fd, buffer, ...more),
    buffer,
  })
}
for (const name of ["realpath", "realpathSync"]) fs[name].native = fs[name]

promises.open = async (...args) => {
  const fd = operations.open(...args)
  return {
    fd,
    async sync() {},
    createReadStream: (options) => new ReadStream(undefined, { ...options, fd }),
    createWriteStream: (options) => new WriteStream(undefined, { ...options, fd }),
    readLines: () => require("node:readline").createInterface({ input: new ReadStream(undefined, { fd }) }),
    ...Object.fromEntries(
      ["readFile", "writeFile", "appendFile", "stat", "close", "truncate", "chmod"].map((name) => [
        name,
        promises[name].bind(null, fd),
      ]),
    ),
    read: async (buffer, ...more) => ({ buffer, bytesRead: operations.read(fd, buffer, ...more) }),
    write: async (buffer, ...more) => ({ buffer, bytesWritten: operations.write(fd, buffer, ...more) }),
  }
}

module.exports = fs
