import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import tar from "tar-stream"
import { afterAll, beforeEach, describe, expect, it, onTestFinished } from "vitest"
import { unpackTo } from "../../../client/files/unpack.ts"
import { messageOf } from "../../../core/thrown.ts"

const base = realpathSync(mkdtempSync(join(tmpdir(), "unpack-")))
const target = join(base, "target")
const outside = join(base, "outside")
afterAll(() => rmSync(base, { recursive: true, force: true }))

type Entry = tar.Headers & { readonly text?: string }
const folder = (name: string): Entry => ({ name, type: "directory" })
const file = (name: string, text = "new"): Entry => ({ name, type: "file", text })
const symlink = (name: string, linkname: string): Entry => ({ name, type: "symlink", linkname })
const link = (name: string, linkname: string): Entry => ({ name, type: "link", linkname })

async function* archiveOf(entries: ReadonlyArray<Entry>): AsyncGenerator<Buffer> {
  const archive = tar.pack()
  for (const { text, ...header } of entries) archive.entry(header, text ?? "")
  archive.finalize()
  for await (const chunk of archive) yield Buffer.from(chunk)
}

/** "t/a=text", "t/b->link", "t/c/" for all that lies below a folder. */
const listed = (path: string, before = ""): ReadonlyArray<string> =>
  readdirSync(path)
    .sort()
    .flatMap((name) => {
      const at = join(path, name)
      const stat = lstatSync(at)
      if (stat.isSymbolicLink()) return [`${before}${name}->${readlinkSync(at)}`]
      if (stat.isDirectory()) return [`${before}${name}/`, ...listed(at, `${before}${name}/`)]
      return [`${before}${name}=${readFileSync(at, "utf8")}`]
    })

const unpack = async (
  entries: ReadonlyArray<Entry>,
  { to = "", isContent = false }: { readonly to?: string; readonly isContent?: boolean } = {},
): Promise<string> => {
  try {
    await unpackTo(archiveOf(entries), `${target}${to}`, { name: "t", isContent })
    return "ok"
  } catch (error) {
    return messageOf(error).replaceAll(`${base}/`, "")
  }
}

beforeEach(() => {
  for (const path of [target, outside]) {
    rmSync(path, { recursive: true, force: true })
    mkdirSync(path)
  }
  writeFileSync(join(outside, "old"), "old")
})

describe("an archive from a container", () => {
  // What docker cp answers to the same archives, except where it writes elsewhere.
  it.each<readonly [string, ReadonlyArray<Entry>, string, ReadonlyArray<string>]>([
    ["a file replaces a link", [symlink("t/a", "OUT/old"), file("t/a")], "ok", ["t/", "t/a=new"]],
    [
      "a file replaces a link beside it",
      [file("t/b", "b"), symlink("t/a", "b"), file("t/a")],
      "ok",
      ["t/", "t/a=new", "t/b=b"],
    ],
    ["a link leads out", [symlink("t/a", "../../outside")], 'invalid symlink "target/t/a" -> "../../outside"', ["t/"]],
    ["an absolute link is kept", [symlink("t/a", "/etc/hostname")], "ok", ["t/", "t/a->/etc/hostname"]],
    ["a link to nothing is kept", [symlink("t/a", "none")], "ok", ["t/", "t/a->none"]],
    [
      "through an absolute link",
      [symlink("t/a", "OUT"), file("t/a/x")],
      '"t/a/x" is outside of "target/t"',
      ["t/", "t/a->OUT"],
    ],
    [
      "through a link inside",
      [folder("t/d"), symlink("t/a", "d"), file("t/a/x")],
      "ok",
      ["t/", "t/a->d", "t/d/", "t/d/x=new"],
    ],
    [
      "a folder over a link",
      [symlink("t/a", "OUT"), folder("t/a")],
      'cannot overwrite non-directory "target/t/a" with directory',
      ["t/", "t/a->OUT"],
    ],
    [
      "a file over a folder",
      [folder("t/a"), file("t/a")],
      'cannot overwrite directory "target/t/a" with non-directory',
      ["t/", "t/a/"],
    ],
    ["above the folder", [file("t/a"), file("../x")], '"../x" is outside of "target/t"', ["t/", "t/a=new"]],
    ["above the folder by a detour", [file("t/../../x")], '"t/../../x" is outside of "target/t"', ["t/"]],
    ["beside the folder", [file(".bashrc")], '".bashrc" is outside of "target/t"', ["t/"]],
    ["an absolute name beside the folder", [file("/etc/x")], '"/etc/x" is outside of "target/t"', ["t/"]],
    ["a hard link", [file("t/a", "A"), link("t/b", "t/a")], "ok", ["t/", "t/a=A", "t/b=A"]],
    ["a hard link from outside", [link("t/b", "../outside/old")], '"../outside/old" is outside of "target/t"', ["t/"]],
    [
      "a hard link through a link",
      [symlink("t/l", "OUT"), link("t/b", "t/l/old")],
      '"t/l/old" is outside of "target/t"',
      ["t/", "t/l->OUT"],
    ],
    [
      "a device and a pipe are left out",
      [{ name: "t/n", type: "character-device" }, { name: "t/p", type: "fifo" }, file("t/z")],
      "ok",
      ["t/", "t/z=new"],
    ],
    ["folders that are not named", [file("t/p/q/r")], "ok", ["t/", "t/p/", "t/p/q/", "t/p/q/r=new"]],
  ])("%s", async (_, entries, answer, content) => {
    const real = (text = "") => text.replace("OUT", outside)
    const given = entries.map((entry) => (entry.linkname ? { ...entry, linkname: real(entry.linkname) } : entry))
    expect([await unpack([folder("t"), ...given]), listed(target)]).toEqual([answer, content.map(real)])
    expect(listed(outside)).toEqual(["old=old"])
  })

  it("is unpacked into an existing folder, or under the destination's name if that does not exist", async () => {
    expect(await unpack([folder("t"), file("t/x")], { to: "/n" })).toBe("ok")
    expect(await unpack([folder("."), file("./y")], { to: "/n", isContent: true })).toBe("ok")
    expect(await unpack([file("t")], { to: "/f" })).toBe("ok")
    expect(await unpack([file("t")], { to: "/g/" })).toBe("no such directory")
    expect(await unpack([folder("t")], { to: "/f" })).toBe("cannot copy directory")
    expect(await unpack([file("t")], { to: "/none/f" })).toContain("does not exist")
    expect(listed(target)).toEqual(["f=new", "n/", "n/x=new", "n/y=new"])
  })

  it("follows a symlink that is the destination, but none inside the destination", async () => {
    symlinkSync(join(outside, "old"), join(target, "mine"))
    expect(await unpack([file("t")], { to: "/mine" })).toBe("ok")
    expect(listed(outside)).toEqual(["old=new"])
    mkdirSync(join(target, "t"))
    symlinkSync(outside, join(target, "t/a"))
    expect(await unpack([folder("t"), file("t/a/x")])).toBe('"t/a/x" is outside of "target/t"')
    expect(listed(outside)).toEqual(["old=new"])
  })

  it("keeps modes and times, also of read-only folders", async () => {
    const mtime = new Date("2020-01-02T03:04:05Z")
    await unpack([folder("t"), { ...folder("t/a"), mode: 0o500, mtime }, { ...file("t/a/x"), mode: 0o751, mtime }])
    // Only root could empty it.
    onTestFinished(() => chmodSync(join(target, "t/a"), 0o700))
    expect(lstatSync(join(target, "t/a")).mode & 0o7777).toBe(0o500)
    expect(lstatSync(join(target, "t/a")).mtime).toEqual(mtime)
    expect(lstatSync(join(target, "t/a/x")).mode & 0o7777).toBe(0o751)
  })

  it("never changes anything beside its file or folder", async () => {
    const part = fc.constantFrom("t", "a", "b", "..", ".", "", "outside", "old", "target")
    const path = fc.array(part, { minLength: 1, maxLength: 5 }).map((parts) => parts.join("/"))
    const below = path.map((one) => `t/${one}`)
    const to = fc.oneof(
      path,
      path.map((one) => `${base}/${one}`),
      fc.constantFrom(outside, `${outside}/old`, base),
    )
    const entry = fc
      .tuple(fc.constantFrom("file", "directory", "symlink", "link"), fc.oneof(path, below, below), to)
      .map(([type, name, linkname]): Entry => (type === "file" ? file(name) : ({ name, type, linkname } as Entry)))
    await fc.assert(
      fc.asyncProperty(fc.array(entry, { maxLength: 8 }), fc.boolean(), async (entries, isContent) => {
        rmSync(target, { recursive: true, force: true })
        mkdirSync(target)
        writeFileSync(join(target, "mine"), "mine")
        await unpack([folder("t"), ...entries], { isContent, to: isContent ? "/t" : "" })
        expect(listed(outside)).toEqual(["old=old"])
        expect(lstatSync(join(outside, "old")).nlink).toBe(1)
        expect(readdirSync(base).sort()).toEqual(["outside", "target"])
        expect(readdirSync(target).filter((name) => name !== "t")).toEqual(["mine"])
        expect(existsSync(join(target, "mine")) && readFileSync(join(target, "mine"), "utf8")).toBe("mine")
      }),
      { numRuns: 400 },
    )
  })
})
