import { expect, it } from "vitest"
import { withoutPasswords } from "../../../cli/watch/without-passwords.ts"
import type { ClusterStatus } from "../../../nodes/protocol/status.ts"
import { asStack } from "../../nodes/manager/stacks/wanted.ts"

it("the screen's JSON keeps its fields, names and images, and hides passwords wherever a user has put them", () => {
  const [Spec] = asStack({
    db: {
      image: "postgres:17",
      environment: { POSTGRES_PASSWORD: "postgres", URL: "redis://app:hunter-1@cache/0", TOKEN: "hunter-2", TZ: "UTC" },
      command: "serve --password=hunter-3",
      healthcheck: { test: "check hunter-2" },
      labels: { "proxy.password": "hunter-4" },
      post_start: [{ command: "true", environment: { SECRET: "hunter-5" } }],
    },
  }).Services
  const { services } = withoutPasswords({ services: [{ Spec, PreviousSpec: Spec }] } as unknown as ClusterStatus)
  expect(JSON.stringify(services)).not.toContain("hunter")
  expect(services[0]?.Spec.Labels).toEqual(Spec?.Labels)
  expect(services[0]?.Spec.TaskTemplate.ContainerSpec).toMatchObject({
    Image: "postgres:17",
    Env: ["POSTGRES_PASSWORD=***", "TOKEN=***", "TZ=UTC", "URL=redis://app:***@cache/0"],
  })
})
