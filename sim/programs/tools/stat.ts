import type { Entry } from "../../../core/files/entry.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { groupName, userName } from "../../docker/files/users.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { mountOf, usageOf } from "./disk-usage.ts"
import { bytesOf, linksOf, modeText } from "./list.ts"
import { unescaped } from "./print.ts"
import { NotSimulated } from "./refusal.ts"
import { attempt } from "./tool.ts"

type Values = Readonly<Record<string, string | number>>

const block_bytes = 4_096
const kinds: Readonly<Record<Entry["type"], readonly [name: string, bits: number]>> = {
  file: ["regular file", 0x8000],
  folder: ["directory", 0x4000],
  symlink: ["symbolic link", 0xa000],
  device: ["character special file", 0x2000],
}

/** An entry has one time, which stands for all three. */
function fileValues(process: Process, name: string, entry: Entry): Values {
  const [kind, bits] = kinds[entry.type]
  const seconds = Math.floor(entry.time / 1_000)
  const time = new Date(entry.time).toISOString().replace("T", " ").replace(/Z$/, "000000 +0000")
  return {
    n: name,
    N: `'${name}'${entry.type === "symlink" ? ` -> '${entry.target}'` : ""}`,
    m: mountOf(process, name)?.path ?? "/",
    s: bytesOf(entry),
    b: Math.ceil(bytesOf(entry) / block_bytes) * 8,
    B: 512,
    o: block_bytes,
    h: linksOf(entry),
    a: entry.mode.toString(8),
    A: modeText(entry),
    f: (bits | entry.mode).toString(16),
    u: entry.uid,
    g: entry.gid,
    U: userName(process.files, entry.uid),
    G: groupName(process.files, entry.gid),
    X: seconds,
    Y: seconds,
    Z: seconds,
    x: time,
    y: time,
    z: time,
    F: entry.type === "file" && entry.data === "" ? "regular empty file" : kind,
  }
}

function fileSystemValues(process: Process, name: string): Values {
  const mount = mountOf(process, name)
  const { type = "", size = 0, used = 0 } = mount ? usageOf(mount) : {}
  const free = Math.floor((size - used) / block_bytes)
  const T = { overlay: "overlayfs", ext4: "ext2/ext3" }[type] ?? type
  return { n: name, T, s: block_bytes, S: block_bytes, b: Math.floor(size / block_bytes), a: free, f: free, l: 255 }
}

const formats = {
  file: "  File: %n\n  Size: %s\t%F\nAccess: (%04a/%A)  Uid: (%u/%U)   Gid: (%g/%G)\nModify: %y",
  fileSystem: '  File: "%n"\n    Type: %T\nBlock size: %s\nBlocks: Total: %b Free: %f Available: %a',
}

export function* stat(process: Process, { options, operands }: CommandLine): Run<number> {
  let status = 0
  const exact = options.get("printf")
  const format =
    exact === undefined
      ? `${options.get("c") ?? formats[options.has("f") ? "fileSystem" : "file"]}\n`
      : unescaped(exact, "\\").text
  for (const name of operands) {
    status |= yield* attempt(process, `can't stat '${name}'`, function* () {
      const entry = process.files.get(process.path(name), options.has("L"))
      const values = options.has("f") ? fileSystemValues(process, name) : fileValues(process, name, entry)
      yield* process.write(
        format.replace(/%([-0]?)(\d{0,3})([a-zA-Z%])/g, (_, flag: string, width: string, letter: string) => {
          const text = letter === "%" ? "%" : values[letter]?.toString()
          if (text === undefined) throw new NotSimulated(`the format %${letter}`)
          return flag === "-" ? text.padEnd(Number(width)) : text.padStart(Number(width), flag || " ")
        }),
      )
    })
  }
  return status
}
