import * as fc from "fast-check"
import { describe, expect, test } from "vitest"
import { type Entry, type Folder, file, folder, symlink } from "../../../core/files/entry.ts"
import { SystemError } from "../../../sim/docker/files/error.ts"
import { FileSystem, walk } from "../../../sim/docker/files/file-system.ts"
import { FileTree } from "../../../sim/docker/files/file-tree.ts"
import { layerBetween, merge } from "../../../sim/docker/files/layer.ts"
import { contentsOf } from "../../../sim/docker/images/contents.ts"

const name = fc.constantFrom("a", "b", "c")
const path = fc.array(name, { minLength: 1, maxLength: 3 }).map((parts) => `/${parts.join("/")}`)
const change = fc.oneof(
  fc.record({ op: fc.constant("write" as const), path, data: fc.string({ maxLength: 3 }) }),
  fc.record({ op: fc.constant("folder" as const), path }),
  fc.record({ op: fc.constant("remove" as const), path }),
  fc.record({ op: fc.constant("rename" as const), path, to: path }),
)
type Change = typeof change extends fc.Arbitrary<infer A> ? A : never

/** Contents by path; null for a folder. */
const contents = (root: Folder): Record<string, string | null> =>
  Object.fromEntries([...walk(root)].map(([path, entry]) => [path, entry.type === "file" ? entry.data : null]))

/** The same on a plain map from path to content. False: it is not possible. */
function onMap(files: Map<string, string | null>, given: Change): boolean {
  const above = (path: string) => path.slice(0, path.lastIndexOf("/"))
  const isFolder = (path: string) => path === "" || files.get(path) === null
  const isEmpty = (path: string) => ![...files.keys()].some((other) => other.startsWith(`${path}/`))
  const { op, path } = given
  if (!isFolder(above(path))) return false
  if (op === "write") {
    if (files.get(path) === null) return false
    files.set(path, given.data)
  } else if (op === "folder") {
    if (files.has(path)) return false
    files.set(path, null)
  } else if (op === "remove") {
    if (!files.has(path) || !isEmpty(path)) return false
    files.delete(path)
  } else {
    const { to } = given
    if (!files.has(path) || !isFolder(above(to))) return false
    if (to === path) return true
    if (to.startsWith(`${path}/`)) return false
    if (files.has(to) && (isFolder(to) !== isFolder(path) || !isEmpty(to))) return false
    const moved = [...files].filter(([other]) => other === path || other.startsWith(`${path}/`))
    for (const [other] of moved) files.delete(other)
    for (const [other, content] of moved) files.set(to + other.slice(path.length), content)
  }
  return true
}

function onFiles(files: FileSystem, given: Change): boolean {
  try {
    if (given.op === "write") files.write(given.path, given.data)
    else if (given.op === "folder") files.makeFolder(given.path)
    else if (given.op === "remove") files.remove(given.path)
    else files.rename(given.path, given.to)
    return true
  } catch (error) {
    if (error instanceof SystemError) return false
    throw error
  }
}

const over = (root: Folder) => {
  const tree = new FileTree(root)
  return { tree, files: new FileSystem([{ path: "/", tree }], () => 1) }
}

describe("a tree of files", () => {
  test("behaves like a plain map, and leaves earlier snapshots unchanged", () => {
    fc.assert(
      fc.property(fc.array(fc.array(change, { maxLength: 8 }), { maxLength: 4 }), (layers) => {
        const plain = new Map<string, string | null>()
        let root = folder()
        const kept: Array<readonly [Folder, Record<string, string | null>]> = []
        for (const changes of layers) {
          const { tree, files } = over(root)
          for (const one of changes) expect(onFiles(files, one)).toBe(onMap(plain, one))
          root = tree.snapshot()
          kept.push([root, Object.fromEntries(plain)])
        }
        for (const [snapshot, expected] of kept) expect(contents(snapshot)).toEqual(expected)
      }),
    )
  })

  test("equals the merge of its layers, including their deletions", () => {
    fc.assert(
      fc.property(fc.array(fc.array(change, { maxLength: 8 }), { maxLength: 4 }), (layers) => {
        const roots = [folder()]
        for (const changes of layers) {
          const { tree, files } = over(roots.at(-1) ?? folder())
          for (const one of changes) onFiles(files, one)
          roots.push(tree.snapshot())
        }
        const made = roots.slice(1).map((root, i) => layerBetween(roots[i] ?? folder(), root))
        expect(contents(merge(made))).toEqual(contents(roots.at(-1) ?? folder()))
        expect(layerBetween(merge(made), roots.at(-1) ?? folder()).size).toBe(0)
      }),
    )
  })

  test("enforces its limits, and accepts writes again after a removal", () => {
    const tree = new FileTree(folder(), { bytes: 10, entries: 2 })
    tree.set("/a", file("12345678"))
    expect(() => tree.set("/b", file("123"))).toThrow("No space left on device")
    tree.set("/a", file("1"))
    tree.set("/b", file("123"))
    expect(() => tree.set("/c", file(""))).toThrow("No space left on device")
    tree.delete("/a")
    tree.set("/c", file(""))
  })
})

describe("files as processes see them", () => {
  const made = (entries: Readonly<Record<string, Entry>> = {}) => {
    const { tree, files } = over(folder({}, new Map(Object.entries(entries))))
    return { tree, files }
  }

  test("symlinks are followed, and a loop is an error", () => {
    const { files } = made()
    files.makeFolder("/data")
    files.write("/data/file", "text")
    files.link("/abs", "/data")
    files.link("/data/up", "../abs/file")
    expect(files.read("/data/up")).toBe("text")
    expect(files.realPath("/abs/../abs/up")).toBe("/data/file")
    expect(files.find("/data/up", false)?.type).toBe("symlink")
    files.link("/circle", "circle")
    expect(() => files.read("/circle")).toThrow("Too many levels of symbolic links")
    files.link("/new", "/data/made")
    files.write("/new", "through")
    expect(files.read("/data/made")).toBe("through")
    expect(() => files.read("/data/file/")).toThrow("Not a directory")
  })

  test("a mount hides what is below it, is shared, and may be read-only", () => {
    const { tree } = made({ data: folder({}, new Map([["hidden", file("")]])) })
    const volume = new FileTree(folder({}, new Map([["sub", folder()]])))
    const mounts = [
      { path: "/", tree },
      { path: "/data", tree: volume },
    ] as const
    const one = new FileSystem(mounts, () => 0)
    const other = new FileSystem(
      [
        { path: "/", tree: new FileTree() },
        { path: "/in", tree: volume, source: "/sub", readOnly: true },
      ],
      () => 0,
    )
    expect(one.list("/data").map(([name]) => name)).toEqual(["sub"])
    one.write("/data/sub/file", "shared")
    expect(other.read("/in/file")).toBe("shared")
    expect(() => other.write("/in/file", "")).toThrow("Read-only file system")
    expect(() => other.remove("/in/file")).toThrow("Read-only file system")
    expect(() => one.remove("/data")).toThrow("Resource busy")
    expect(one.rename("/data/sub/file", "/file")).toBe(false)
  })

  test("a folder lists what is mounted in it, not the mount points", () => {
    const secrets = folder({}, new Map([["token", file("")]]))
    const { tree } = made({ secrets, link: symlink("secrets") })
    const token = file("twelve bytes", { mode: 0o400, uid: 1000 })
    const given = new FileTree(folder({}, new Map([["token", token]])))
    const files = new FileSystem(
      [
        { path: "/", tree },
        { path: "/secrets/token", tree: given, source: "/token" },
      ],
      () => 0,
    )
    expect(files.list("/secrets")).toEqual([["token", token]])
    expect(files.list("/link")).toEqual([["token", token]])
  })

  test("enforces file permissions for users other than root", () => {
    const { files } = made({ tmp: folder({ mode: 0o777 }), secret: file("", { mode: 0o600 }) })
    const user = files.as({ uid: 1000, gid: 1000 })
    expect(() => user.write("/file", "")).toThrow("Permission denied")
    expect(() => user.read("/secret")).toThrow("Permission denied")
    expect(() => user.change("/secret", { mode: 0o666 })).toThrow("Operation not permitted")
    user.write("/tmp/file", "mine")
    expect(files.get("/tmp/file")).toMatchObject({ uid: 1000, data: "mine" })
  })
})

test.each([
  ["busybox", "/bin/ls", "/etc/os-release"],
  ["alpine:3.22", "/etc/alpine-release", "/bin/bash"],
  ["ubuntu", "/bin/bash", "/usr/local/bin/curl"],
  ["nginx:alpine", "/usr/share/nginx/html/index.html", "/bin/bash"],
  ["some/server", "/bin/curl", "/usr/share/nginx"],
])("the image %s has %s, and no %s", (reference, there, missing) => {
  const { files } = over(contentsOf(reference).files)
  expect(files.find(there)).toBeDefined()
  expect(files.find(missing)).toBeUndefined()
  expect(contentsOf(reference).files).toBe(contentsOf(reference).files)
})
