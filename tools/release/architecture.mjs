// The processors that a release is made for. The Node that hosts get decides which one it is.
import { readFileSync } from "node:fs"
import { ReleaseError, run } from "./files.mjs"

/** By the machine number in an ELF header. Node, Debian (like Docker) and QEMU each have their own names. */
const architectures = new Map([
  [62, { node: "x64", debian: "amd64", qemu: "qemu-x86_64" }],
  [183, { node: "arm64", debian: "arm64", qemu: "qemu-aarch64" }],
])

export function readArchitecture(program) {
  const bytes = readFileSync(program)
  const isElf = bytes.length >= 20 && bytes.toString("latin1", 0, 4) === "\x7fELF"
  const architecture = isElf ? architectures.get(bytes.readUInt16LE(18)) : undefined
  if (architecture === undefined) throw new ReleaseError(`${program} is not a Linux program for x64 or arm64`)
  return architecture
}

/** Runs a program, through Debian's qemu-user if it is for another processor. */
export const runOn = (architecture, program, args, options) =>
  architecture.node === process.arch ? run(program, args, options) : run(architecture.qemu, [program, ...args], options)
