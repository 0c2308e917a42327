import { expect, it } from "vitest"
import { file } from "../../../../core/files/entry.ts"
import { appended, copied_min, dataParts, joinedFile, withAttributes } from "../../../../core/files/large-file.ts"
import { pack } from "../../../../core/tar/tar.ts"
import { layerOf } from "../../../../sim/docker/files/layer-archive.ts"

it("a file of pieces is packed without reading its joined content", () => {
  const joined = withAttributes(appended(joinedFile(["abc", "", "defgh"], {}), file("ij")), { mode: 0o600 })
  if (joined.type !== "file") throw new Error("it is no file")
  expect(joined.data).toBe("abcdefghij")
  Object.defineProperty(joined, "data", { value: "?".repeat(10) })
  expect([...dataParts(joined, 4)]).toEqual(["abcd", "efgh", "ij"])
  expect(pack([["f", joined]])).toEqual(pack([["f", file("abcdefghij", { mode: 0o600 })]]))
})

it("a file that is read from an archive bit by bit is whole", () => {
  const archive = pack([
    ["large", file("123456\xff".repeat(copied_min / 2))],
    ["small", file("after")],
  ])
  const entries = [...layerOf(archive)].map(([path, entry = file("")]) => [path.slice(1), entry] as const)
  expect(pack(entries).equals(archive)).toBe(true)
})
