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

function shown(service: object) {
  const [Spec] = asStack({ app: { image: "app:1", ...service } }).Services
  const { services } = withoutPasswords({ services: [{ Spec }] } as unknown as ClusterStatus)
  return services[0]?.Spec.TaskTemplate.ContainerSpec
}

it.each([
  { command: "redis-server --requirepass hunter-1", healthcheck: { test: "redis-cli -a hunter-1 ping" } },
  { command: ["--masterauth", "-hunter", "-token", "hun"] },
  { command: "dragonfly --masterauth=hunter" },
  { entrypoint: "serve --api-key", command: "hun" },
  { command: ["sh", "-c", "serve --password 'a hunter' --token \\\n hun --secret=\"b hunter\""] },
  { command: "serve --password hun", environment: { PASSWORD: "password" } },
  { command: ["sh", "-c", "serve --password hun"], environment: { PASSWORD: "password" } },
  { healthcheck: { test: "check --password hun" } },
  { environment: { REDIS_ARGS: "--requirepass hunter&hunter" } },
  { labels: { backup: "dump --password hunter", list: '["dump", "--password", "hunter"]' } },
  { post_start: [{ command: "login --token hun" }] },
])("hides the word after a flag with a secret's name in %j", (service) => {
  expect(JSON.stringify(shown(service))).not.toContain("hun")
})

it("keeps the words after other flags, and after those without a value", () => {
  const command = "--password-file /run/pw --token-ttl 3600 --no-password shop --password --port 6379".split(" ")
  expect(shown({ command })?.Args).toEqual(command)
})

const hash = "9fceb02d0ae598e95dc970b74767f19372d61af8"

it.each([
  ["GIT_SHA", hash, hash],
  ["COMMIT_HASH", hash, hash],
  ["SENTRY_RELEASE", hash, hash],
  ["org.opencontainers.image.revision", hash, hash],
  ["DB_HOST", "postgres", "postgres"],
  ["DB_HOST", "db.c9a4ci7q32xz.example.com", "db.c9a4ci7q32xz.example.com"],
  ["SHARED", hash, "***"],
  ["RELEASE_KEY", hash, "***"],
  ["ADMIN_PASS_SHA", hash, "***"],
  ["RELEASE", "xK9mQ2vL7pR4tZ8w", "***"],
  ["DB_USER", "postgres", "***"],
  ["SECRET_HOST", "postgres", "***"],
  ["API_HOST", "xK9mQ2vL7pR4tZ8w.dozjgNryP4J3jVmNHl0w5N", "***.***"],
  ["API_HOST", hash, "***"],
  ["DB_HOST", "app:postgres@db", "app:***@db"],
])("shows %s=%s as %s", (name, value, expected) => {
  const spec = shown({ environment: { PASSWORD: "postgres", [name]: value }, labels: { [name]: value } })
  expect(spec?.Env).toContain(`${name}=${expected}`)
  expect(spec?.Labels?.[name]).toBe(expected)
})

it("hides a hash that another name calls a secret", () => {
  expect(shown({ environment: { RELEASE: hash, TOKEN: hash } })?.Env).toEqual(["RELEASE=***", "TOKEN=***"])
})
