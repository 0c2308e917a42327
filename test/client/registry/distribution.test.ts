import { expect, test } from "vitest"
import { engineOf } from "../../../client/connection/in-process.ts"
import { lookUpImage, withImageOf } from "../../../client/registry/distribution.ts"
import { encodeAuth } from "../../../core/registry-auth.ts"
import { architecture } from "../../../scheduler/placement/filters.ts"

test.each([
  ["404 manifest unknown", "200", "missing"],
  ["429 toomanyrequests", "200", "unanswered"],
  ["500 received unexpected HTTP status: 503 Service Unavailable", "200", "unanswered"],
  ["500 dial tcp: connect: permission denied", "200", "unanswered"],
  ["403 denied: denied", "200", "found"],
  ["403 denied: denied", "404 manifest unknown", "missing"],
  ["403 denied: denied", "401 unauthorized", "unanswered"],
  ["403 denied: requested access to the resource is denied", "403 denied", "missing"],
])("after %j with a login, and %j without, an image is %s", async (withLogin, without, state) => {
  const engine = engineOf(
    async ({ headers }) => {
      const answer = headers.has("X-Registry-Auth") ? withLogin : without
      return Response.json({ message: answer.slice(4) }, { status: Number.parseInt(answer, 10) })
    },
    () => expect.unreachable(),
  )
  const headers = { "X-Registry-Auth": encodeAuth({ username: "ci", password: "token" }) }
  expect(await lookUpImage({ engine }, "app:1", headers)).toMatchObject({ state })
})

test.each([
  ["arm", "armv7l"],
  ["arm", "armv6l"],
  ["386", "i686"],
])("an image for %s has the architecture of a node with %s", (name, Architecture) => {
  const { TaskTemplate } = withImageOf({ Name: "web", TaskTemplate: {} }, { Platforms: [{ architecture: name }] })
  expect(TaskTemplate.Placement?.Platforms?.map(architecture)).toEqual([architecture({ Architecture })])
})
