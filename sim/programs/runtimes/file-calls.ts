import { bytesOf, textOf } from "../../../core/files/bytes.ts"
import { SystemError } from "../../docker/files/error.ts"
import type { Process } from "../../docker/kernel/process.ts"

/** Its arguments come from a program, as JSON. `data`: the bytes that go with them, as latin1. */
export type SystemCall = (args: ReadonlyArray<unknown>, data: string) => unknown

export const binary = (data: string): Uint8Array => Buffer.from(data, "latin1")

const typeBits = { file: 0o100000, folder: 0o040000, symlink: 0o120000, device: 0o020000 }

/** The system calls on a container's files. They go by paths: a program's library keeps the positions of its open files. */
export function fileCalls(process: Process): Readonly<Record<string, SystemCall>> {
  const { files } = process
  const path = (name: unknown): string => process.path(bytesOf(String(name)))
  const slice = (name: unknown, from: unknown, length: unknown): string =>
    files.read(path(name)).slice(Number(from ?? 0), length ? Number(from) + Number(length) : undefined)
  return {
    cwd: () => textOf(process.directory),
    chdir: ([name]) => process.chdir(path(name)),
    /** "file", "folder", ... or null: a look that costs no error. */
    type: ([name]) => files.find(path(name))?.type,
    stat: ([name, follow]) => {
      const entry = files.get(path(name), follow !== false)
      const { mode, uid, gid, time, type } = entry
      return { mode: mode | typeBits[type], uid, gid, time, size: type === "file" ? entry.data.length : 4_096 }
    },
    access: ([name, bits]) => {
      if (files.get(path(name)) && !files.may(path(name), Number(bits ?? 0))) throw new SystemError("EACCES")
    },
    readFile: ([name, from, length]) => binary(slice(name, from, length)),
    readText: ([name]) => textOf(files.read(path(name))),
    /** `position`: "write" replaces the file, "append" adds to it, a number overwrites from there. */
    writeFile: ([name, position], data) => {
      const old = typeof position === "number" ? files.read(path(name)) : ""
      const at = typeof position === "number" ? Math.min(position, old.length) : 0
      if (position === "append" || position === old.length) process.open(path(name), "append").write(data)
      else process.open(path(name), "write").write(old.slice(0, at) + data + old.slice(at + data.length))
    },
    scandir: ([name]) => files.list(path(name)).map(([entry]) => textOf(entry)),
    mkdir: ([name]) => files.makeFolder(path(name), 0o777 & ~process.umask),
    remove: ([name]) => files.remove(path(name)),
    rename: ([from, to]) => {
      if (!files.rename(path(from), path(to))) throw new SystemError("EXDEV")
    },
    symlink: ([target, name]) => files.link(path(name), bytesOf(String(target))),
    readlink: ([name]) => {
      const entry = files.get(path(name), false)
      if (entry.type !== "symlink") throw new SystemError("EINVAL")
      return textOf(entry.target)
    },
    realpath: ([name]) => files.get(path(name)) && textOf(files.realPath(path(name))),
    chmod: ([name, mode]) => files.change(path(name), { mode: Number(mode) & 0o7777 }),
    utime: ([name, time]) => files.change(path(name), { time: Number(time) || 0 }),
    chown: ([name, uid, gid]) => files.change(path(name), { uid: Number(uid) >>> 0, gid: Number(gid) >>> 0 }),
  }
}
