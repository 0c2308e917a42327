// `node:fs` in a zone that has a folder of its own. An asynchronous call there is performed by its synchronous version, at
// the virtual time that the zone chooses. Other paths and other zones get Node's own functions.
import { createRequire } from "node:module"
import { resolve } from "node:path"
import { fileURLToPath } from "node:url"
import { OwnFileHandle, type Perform } from "./file-handle.ts"
import { type FileWrite, wrap, type ZoneFiles } from "./zone.ts"

type Args = Array<unknown>
type Module = Record<string, ((...args: Args) => unknown) | undefined>

/**
 * The module `node:fs`. It is not imported: jest copies a built-in module's exports at its first import, which must
 * come after the wrapping.
 */
const fs: Module = createRequire(import.meta.url)("node:fs")

const readers = "access exists fstat lstat read readdir readFile readlink readv realpath stat statfs".split(" ")
const ofDescriptors = "close fchmod fchown fdatasync fsync ftruncate futimes write writev".split(" ")
/** The functions that change the file at their first path. */
const writers =
  "appendFile chmod chown lchown lutimes mkdir mkdtemp open rm rmdir truncate unlink utimes writeFile".split(" ")
/** The functions that take two paths, and change the file at the second. */
const copiers = "copyFile cp link rename symlink".split(" ")

/**
 * The descriptor or absolute path that an argument refers to. Undefined for anything else, for which Node throws its
 * own error.
 */
function targetOf(given: unknown): string | number | undefined {
  if (typeof given === "number") return given
  if (given instanceof OwnFileHandle) return given.fd
  if (typeof given === "string" || Buffer.isBuffer(given)) return resolve(String(given))
  return Object(given).protocol === "file:" ? fileURLToPath(String(given)) : undefined
}

function opensToWrite(flags: unknown): boolean {
  // The two lowest bits are O_WRONLY and O_RDWR.
  return typeof flags === "number" ? (flags & 3) !== 0 : typeof flags === "string" && /[wa+]/.test(flags)
}

/** Whether the call concerns the zone's folder. Notes a write to any other path outside /dev. */
function isOwnCall(files: ZoneFiles, name: string, args: Args): boolean {
  const targets = args.slice(0, copiers.includes(name) ? 2 : 1).map(targetOf)
  const writes = name === "open" ? opensToWrite(args[1]) : writers.includes(name) || copiers.includes(name)
  const written = targets.at(-1)
  if (writes && typeof written === "string" && !files.owns(written) && !written.startsWith("/dev/"))
    files.noteWriteElsewhere(written)
  return targets.some((target) => target !== undefined && files.owns(target))
}

function writeOf(files: ZoneFiles, name: string, args: Args): FileWrite | undefined {
  if (!/^(writev?|(write|append|copy)File|f?truncate|rename)$/.test(name)) return undefined
  const target = targetOf(args[copiers.includes(name) ? 1 : 0])
  const path = typeof target === "number" ? files.descriptors.get(target) : target
  if (path === undefined) return undefined
  const position = ArrayBuffer.isView(args[1]) ? (args[4] ?? Object(args[2]).position) : args[2]
  return /^writev?$/.test(name) && typeof position === "number" ? { path, position } : { path }
}

/**
 * Calls `perform`, unless the call's signal is aborted. `readFile`, `writeFile` and `appendFile` take one, which their
 * synchronous versions ignore.
 */
function performUnlessAborted(files: ZoneFiles, name: string, args: Args): unknown {
  const { signal } = Object(args.at(-1))
  if (!name.endsWith("File") || !signal?.aborted) return perform(files, name, args)
  throw Object.assign(new Error("The operation was aborted", { cause: signal.reason }), {
    name: "AbortError",
    code: "ABORT_ERR",
  })
}

/** Makes a call on the zone's own files now, and keeps track of their descriptors. */
function perform(files: ZoneFiles, name: string, args: Args, call = () => fs[`${name}Sync`]?.(...args)): unknown {
  const [first] = args
  // Nothing here can lose what is not flushed, and a real flush would take most of a search's time.
  if (name === "fsync" || name === "fdatasync") return void fs.fstatSync?.(first)
  const result = call()
  if (name === "open") files.descriptors.set(Number(result), String(targetOf(first)))
  if (name === "close") files.descriptors.delete(Number(first))
  return result
}

let callsUnderWay = 0

/** Whether a wrapper is calling Node's own function. Any other request of the thread pool has bypassed the wrappers. */
export const isPassingOn = (): boolean => callsUnderWay > 0

function passOn(original: () => unknown): unknown {
  callsUnderWay++
  try {
    return original()
  } finally {
    callsUnderWay--
  }
}

function wrapCall(
  owner: object,
  key: string,
  name: string,
  inFolder: (files: ZoneFiles, args: Args, original: () => unknown) => unknown,
): void {
  if (typeof Reflect.get(owner, key) !== "function") return
  wrap(owner, key, ({ zone, original }, ...args: Args) => {
    const { files } = zone.clock
    return files && isOwnCall(files, name, args) ? inFolder(files, args, original) : passOn(original)
  })
}

/**
 * The arguments of `read` in the one form that `readSync` takes. `read` accepts its buffer in several ways, or makes
 * one.
 */
function readArguments([fd, second, ...rest]: Args): Args {
  if (ArrayBuffer.isView(second)) return [fd, second, ...rest]
  const { buffer = Buffer.alloc(16_384), ...options } = Object(second)
  return [fd, buffer, options]
}

function withCallback(files: ZoneFiles, name: string, given: Args, original: () => unknown): unknown {
  const callback = given.at(-1)
  const hasCallback = typeof callback === "function"
  if (!hasCallback && name !== "close") return original()
  const rest = hasCallback ? given.slice(0, -1) : given
  const args = name === "read" ? readArguments(rest) : rest

  files.later(
    () => performUnlessAborted(files, name, args),
    (error, result) => {
      if (!hasCallback && error) throw error
      if (!hasCallback) return
      if (name === "exists") callback(result)
      else if (error) callback(error)
      else if (/^(read|write)v?$/.test(name)) callback(null, result, args[1])
      else callback(null, ...(result === undefined ? [] : [result]))
    },
    writeOf(files, name, args),
  )
  return undefined
}

/** Reads a stream or an iterable into a buffer. `writeFile` and `appendFile` of `fs/promises` accept those as data. */
async function collect(data: Iterable<string | Uint8Array>, options: unknown): Promise<Buffer> {
  const encoding = typeof options === "string" ? options : Object(options).encoding
  const chunks: Array<Uint8Array> = []
  for await (const chunk of data) chunks.push(typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk)
  return Buffer.concat(chunks)
}

const isIterable = (data: unknown): data is Iterable<string | Uint8Array> =>
  typeof data === "object" &&
  !ArrayBuffer.isView(data) &&
  (Symbol.iterator in Object(data) || Symbol.asyncIterator in Object(data))

const promisesOf =
  (files: ZoneFiles): Perform =>
  async (name, ...given) => {
    const args = name === "read" ? readArguments(given) : given
    if (/^(write|append)File$/.test(name) && isIterable(args[1])) args[1] = await collect(args[1], args[2])
    const result = await new Promise((resolve, reject) =>
      files.later(
        () => performUnlessAborted(files, name, args),
        (error, value) => (error ? reject(error) : resolve(value)),
        writeOf(files, name, args),
      ),
    )
    if (name === "open") return new OwnFileHandle(Number(result), promisesOf(files))
    if (!/^(read|write)v?$/.test(name)) return result
    return {
      [name.startsWith("read") ? "bytesRead" : "bytesWritten"]: result,
      [name.endsWith("v") ? "buffers" : "buffer"]: args[1],
    }
  }

export function wrapFiles(): void {
  const promises = Object(fs.promises)
  wrapCall(Object(fs.realpath), "native", "realpath", (files, args, original) =>
    withCallback(files, "realpath", args, original),
  )
  for (const name of [...readers, ...ofDescriptors, ...writers, ...copiers]) {
    wrapCall(fs, name, name, (files, args, original) => withCallback(files, name, args, original))
    wrapCall(promises, name, name, (files, [first, ...rest]) =>
      promisesOf(files)(name, first instanceof OwnFileHandle ? first.fd : first, ...rest),
    )
    if (!readers.includes(name))
      wrapCall(fs, `${name}Sync`, name, (files, args, original) => {
        const write = writeOf(files, name, args)
        if (write) files.noteSynchronousSave(write)
        return perform(files, name, args, original)
      })
  }
}
