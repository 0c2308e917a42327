import { execFileSync } from "node:child_process"
import { createHash } from "node:crypto"
import fc from "fast-check"
import { expect, it } from "vitest"
import { file, folder, symlink } from "../../../core/files/entry.ts"
import { ArchiveCheck } from "../../../core/tar/archive-check.ts"
import { type ArchiveEntry, pack } from "../../../core/tar/tar.ts"
import { checksumBlock, prologue } from "../../../core/tar/volume-archive.ts"

function errorOf(archive: Buffer, piece = 700): string | undefined {
  const check = new ArchiveCheck()
  for (let at = 0; at < archive.length; at += piece) check.push(archive.subarray(at, at + piece))
  return check.end()
}

const plain = pack([
  [".", folder()],
  [`./${"long".repeat(40)}`, file("x".repeat(1_500))],
  ["./link", symlink("/etc")],
])
const body = Buffer.concat([prologue({ size: 1_500, paused_ms: 0 }), plain])
const exported = Buffer.concat([body, checksumBlock(createHash("sha256").update(body).digest("hex"))])

it("an export passes in pieces of any size, and tar lists only its files", () => {
  fc.assert(fc.property(fc.integer({ min: 1, max: 9_000 }), (piece) => errorOf(exported, piece) === undefined))
  expect(execFileSync("tar", ["-t"], { input: exported })).toEqual(execFileSync("tar", ["-t"], { input: plain }))
})

it("an export with any bit flipped is refused", () => {
  fc.assert(
    fc.property(fc.nat(exported.length - 1), fc.nat(7), (at, bit) => {
      const damaged = Buffer.from(exported)
      damaged.writeUInt8(damaged.readUInt8(at) ^ (1 << bit), at)
      return errorOf(damaged) !== undefined
    }),
    { numRuns: 1_000 },
  )
})

it("an archive that is cut anywhere is refused, also between two files", () => {
  for (let length = 0; length < exported.length; length += 128)
    expect(errorOf(exported.subarray(0, length))).toBeDefined()
  for (let length = 0; length <= plain.length - 1_024; length += 128)
    expect(errorOf(plain.subarray(0, length))).toBeDefined()
  expect(errorOf(Buffer.alloc(10_240))).toContain("not a tar archive")
})

it.each<[string, ReadonlyArray<ArchiveEntry>]>([
  ["the parent folder", [["a/../../b", file("")]]],
  ["the root", [["/b", file("")]]],
  ["a long name", [[`${"a".repeat(120)}/../../b`, file("")]]],
  [
    "a symbolic link",
    [
      ["./a", symlink("..")],
      ["a/b", file("")],
    ],
  ],
])("a path that leaves the volume through %s is refused", (_, entries) => {
  expect(errorOf(pack(entries))).toContain("leads outside the volume")
})

it.each(["gnu", "posix"])("GNU tar's format %s passes with sparse files, links and long names", (format) => {
  const script = `folder=$(mktemp -d); trap 'rm -r "$folder"' EXIT; cd "$folder"
    for n in $(seq 40); do echo x | dd of=sparse bs=64k seek=$n status=none; done
    echo text >${"é".repeat(90)}; ln é* hard; ln -s é* soft; mkfifo fifo
    tar -c --sparse --format=${format} .`
  expect(errorOf(execFileSync("sh", ["-ec", script]))).toBeUndefined()
})
