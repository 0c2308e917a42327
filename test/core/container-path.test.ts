import { posix } from "node:path"
import fc from "fast-check"
import { expect, expectTypeOf, it } from "vitest"
import { belowInContainer, containerPath } from "../../core/container-path.ts"
import type { ContainerPath } from "../../core/go/path.ts"
import type { ClientPath } from "../../core/platform/path.ts"

const paths = fc
  .array(fc.constantFrom("", ".", "..", "a", "A", "ab", "C:", "a\\b"), { maxLength: 4 })
  .map((parts) => parts.join("/"))

it("joins and compares the paths of containers as Unix does", () => {
  fc.assert(
    fc.property(paths, paths, (folder, path) => {
      expect(containerPath(folder, path)).toBe(posix.resolve("/", folder, path))
      const rest = posix.relative(`/${folder}`, `/${path}`)
      expect(belowInContainer(folder, path)).toBe(rest.startsWith("..") ? undefined : rest)
    }),
  )
})

it("keeps the types of the client's paths and of containers' paths apart", () => {
  expectTypeOf<ClientPath>().not.toExtend<ContainerPath>()
  expectTypeOf<ContainerPath>().not.toExtend<ClientPath>()
})
