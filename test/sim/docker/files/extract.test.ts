import fc from "fast-check"
import { expect, it } from "vitest"
import { type Entry, file, folder, symlink } from "../../../../core/files/entry.ts"
import { type ArchiveEntry, pack } from "../../../../core/tar/tar.ts"
import { extract } from "../../../../sim/docker/files/extract.ts"
import { FileSystem, walk } from "../../../../sim/docker/files/file-system.ts"
import { FileTree } from "../../../../sim/docker/files/file-tree.ts"

/** A container with a folder to unpack to, a volume below it, and something else. */
function container(): FileSystem {
  const root = folder(
    {},
    new Map<string, Entry>([
      ["in", folder()],
      ["out", folder({}, new Map([["old", file("old")]]))],
    ]),
  )
  const files = new FileSystem(
    [
      { path: "/", tree: new FileTree(root) },
      { path: "/in/volume", tree: new FileTree() },
    ],
    () => 0,
  )
  files.write("/in/mine", "mine")
  return files
}

const unpacked = (entries: ReadonlyArray<ArchiveEntry>): FileSystem => {
  const files = container()
  extract(files, "/in", pack(entries).toString("base64"))
  return files
}

const listed = (files: FileSystem, path: string): ReadonlyArray<string> => {
  const root = files.get(path)
  return root.type === "folder"
    ? [...walk(root)].map(([at, entry]) => (entry.type === "file" ? `${at}=${entry.data}` : at)).sort()
    : []
}

it("an archive that is copied into a container makes the folders that it does not name", () => {
  expect(listed(unpacked([["a/b/c", file("new")]]), "/in")).toEqual(["/a", "/a/b", "/a/b/c=new", "/mine=mine"])
})

it("a symlink in an archive is resolved inside the destination folder", () => {
  const files = unpacked([
    ["out", folder()],
    ["a", symlink("/out")],
    ["a/x", file("new")],
    ["volume/y", file("y")],
  ])
  expect(listed(files, "/out")).toEqual(["/old=old"])
  expect(files.read("/in/out/x")).toBe("new")
  expect(files.read("/in/volume/y")).toBe("y")
})

it("whatever an archive says, nothing changes beside the folder that it is unpacked to", () => {
  const part = fc.constantFrom("a", "b", "..", ".", "", "out", "old", "in", "volume")
  const path = fc.array(part, { minLength: 1, maxLength: 4 }).map((parts) => parts.join("/"))
  const to = fc.oneof(
    path,
    path.map((one) => `/${one}`),
    fc.constantFrom("/out", "/out/old", "../out"),
  )
  const entry = fc.oneof(
    fc.constant(file("new")),
    fc.constant(folder()),
    to.map((target) => symlink(target)),
  )
  fc.assert(
    fc.property(fc.array(fc.tuple(path, entry), { maxLength: 8 }), (entries) => {
      const files = unpacked(entries)
      expect(listed(files, "/out")).toEqual(["/old=old"])
      expect(files.list("/").map(([name]) => name)).toEqual(["in", "out"])
    }),
    { numRuns: 500 },
  )
})
