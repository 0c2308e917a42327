import { execFileSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { expect, it } from "vitest"
import { file, folder, symlink } from "../../core/files/entry.ts"
import { type ArchiveEntry, archiveError, pack, unpack } from "../../core/tar/tar.ts"
import { complete } from "../../core/work.ts"
import { treeOf } from "../../sim/docker/files/layer-archive.ts"
import { damaged, depths } from "../support/damage.ts"
import { hasRequirement } from "../support/requirement.ts"
import { randomRuns } from "../support/runs.ts"

const entries: ReadonlyArray<ArchiveEntry> = [
  ["etc/", folder()],
  ["etc/motd", file("ahoy\n".repeat(200), { uid: 7 })],
  [`etc/${"long".repeat(40)}`, symlink("motd")],
]
const whole = pack(entries)
const headers = [0, 512, 2_048, 3_072]

it("an archive is read as it was written", () => {
  expect([archiveError(whole), unpack(whole)]).toEqual([undefined, entries])
})

it("one changed byte in a header is an invalid header", () => {
  fc.assert(
    fc.property(fc.constantFrom(...headers), fc.nat(147), fc.integer({ min: 1, max: 255 }), (header, at, bits) => {
      const archive = Buffer.from(whole)
      archive.writeUInt8(archive.readUInt8(header + at) ^ bits, header + at)
      expect(archiveError(archive)).toBe("archive/tar: invalid tar header")
    }),
    { numRuns: randomRuns(500) },
  )
})

it("an archive that ends within a header or a file says so, and has no part of that file", () => {
  for (const length of [1, 511, 513, 1_024, 1_500, 2_023]) {
    const archive = whole.subarray(0, length)
    expect(archiveError(archive)).toBe("unexpected EOF")
    expect(unpack(archive).map(([path]) => path)).not.toContain("etc/motd")
  }
})

it("any damage gives entries with sound attributes, or an error", () => {
  fc.assert(
    fc.property(damaged(whole.toString("latin1"), ["\0", "7", "\x80", "\xff", "x", "L"]), (text) => {
      const archive = Buffer.from(text, "latin1")
      expect(archiveError(archive) ?? "whole").toMatch(/^(whole|unexpected EOF|archive\/tar: invalid tar header)$/)
      for (const [, { mode, uid, gid, time }] of unpack(archive)) expect(mode + uid + gid + time).not.toBeNaN()
    }),
    { numRuns: randomRuns(2_000) },
  )
})

it("a path of any depth is read, or refused as too long", () => {
  for (const depth of [...depths, 2_040]) {
    const archive = pack([[`${"a/".repeat(depth)}file`, file("deep")]])
    expect(archiveError(archive)).toBe(depth > 2_046 ? "file name too long" : undefined)
    expect(complete(treeOf(archive)).entries.size).toBe(depth > 2_046 ? 0 : 1)
  }
})

const isGnu = hasRequirement("GNU tar", execFileSync("tar", ["--version"], { encoding: "utf8" }).includes("GNU"))

it.runIf(isGnu).each(["gnu", "ustar", "posix", "v7"])("GNU tar's format %s is read whole", (format) => {
  const root = mkdtempSync(join(tmpdir(), "drydock-tar-"))
  try {
    mkdirSync(join(root, "d"))
    writeFileSync(join(root, "d/f"), "ahoy")
    const uid = format === "gnu" ? 3_000_000 : 7
    const archive = execFileSync("tar", ["-c", `--format=${format}`, `--owner=:${uid}`, "-C", root, "d/f"])
    expect([archiveError(archive), unpack(archive)]).toMatchObject([undefined, [["d/f", { data: "ahoy", uid }]]])
  } finally {
    rmSync(root, { recursive: true })
  }
})
