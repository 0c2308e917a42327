import { expect, it } from "vitest"
import { isAskedFromInside } from "../../../../nodes/engine/docker/resolver-config.ts"

it.each([
  [["127.0.0.1"], {}, true],
  [["192.0.2.53", "::1"], {}, true],
  [["10.8.0.1"], { CapAdd: ["CAP_NET_ADMIN"] }, true],
  [["10.8.0.1"], { CapAdd: ["net_admin"] }, true],
  [["10.8.0.1"], { Privileged: true }, true],
  [["10.8.0.1"], { CapAdd: ["CAP_NET_RAW"] }, false],
  [["192.0.2.53"], { CapAdd: null }, false],
  [[], { Privileged: true }, true],
  [[], { CapAdd: ["NET_ADMIN"] }, true],
  [[], {}, false],
])("the name servers %j of a container with %j are asked from inside it: %s", (servers, config, isInside) => {
  expect(isAskedFromInside(servers, config)).toBe(isInside)
})
