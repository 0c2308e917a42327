// V8's compiled code of a script, kept from one command to the next. Node has such a cache only from version 22.
import { createRequire } from "node:module"
import type { Script } from "node:vm"

// An import would evaluate all that these modules load on demand.
const require = createRequire(import.meta.url)
const fs: typeof import("node:fs") = require("node:fs")
const vm: typeof import("node:vm") = require("node:vm")

/**
 * The exports of a script in ASCII whose value is a function of `exports` and `require`. Its code is kept under `name` if
 * the process ends well. Its first line must change when the rest does: V8 compares no more than the length.
 */
export function requireCached(url: URL, name: string, folder: string | undefined = cacheFolder()): unknown {
  const source = fs.readFileSync(url, "latin1")
  const stamp = Buffer.from(source.slice(0, source.indexOf("\n") + 1))
  const file = folder && `${folder}/${name}-${process.version}-${process.arch}`
  const cachedData = file ? read(file, stamp) : undefined
  const script = new vm.Script(source, { filename: url.href, ...(cachedData && { cachedData }) })
  if (file && (cachedData === undefined || script.cachedDataRejected))
    process.once("exit", (code) => code === 0 && write(file, stamp, script))
  const exports = {}
  script.runInThisContext()(exports, require)
  return exports
}

/** A folder that only this user can write to, since what is in it is run. Undefined if there is none. */
export function cacheFolder(env: NodeJS.ProcessEnv = process.env): string | undefined {
  const user = process.geteuid?.()
  if (user === undefined || env.NODE_DISABLE_COMPILE_CACHE) return undefined
  const folder = `${env.TMPDIR || "/tmp"}/drydock-code-cache-${user}`
  try {
    if (!fs.existsSync(folder)) fs.mkdirSync(folder, { mode: 0o700 })
    const stats = fs.lstatSync(folder)
    return stats.isDirectory() && stats.uid === user && (stats.mode & 0o077) === 0 ? folder : undefined
  } catch {
    return undefined
  }
}

function read(file: string, stamp: Buffer): Buffer | undefined {
  try {
    const bytes = fs.readFileSync(file)
    return bytes.subarray(0, stamp.length).equals(stamp) ? bytes.subarray(stamp.length) : undefined
  } catch {
    return undefined
  }
}

function write(file: string, stamp: Buffer, script: Script): void {
  const draft = `${file}.${process.pid}`
  try {
    fs.writeFileSync(draft, Buffer.concat([stamp, script.createCachedData()]), { flush: true })
    fs.renameSync(draft, file)
  } catch {
    // A disk that is full or read-only costs only time.
    if (fs.existsSync(draft)) fs.unlinkSync(draft)
  }
}
