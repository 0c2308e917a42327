import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { idOf, service } from "../fixtures.ts"
import { drydock } from "../helper.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-auth-"))
const env = { DOCKER_CONFIG: folder }
const base64 = (text: string) => Buffer.from(text).toString("base64")
const mine = { username: "ann", password: "s:ecret", serveraddress: "registry.example:5000" }

beforeAll(() => {
  const auths = {
    "registry.example:5000": { auth: base64("ann:s:ecret") },
    "https://index.docker.io/v1/": { auth: base64("bob:"), identitytoken: "long" },
  }
  writeFileSync(join(folder, "config.json"), JSON.stringify({ auths }))
})
afterAll(() => rmSync(folder, { recursive: true }))

describe("--with-registry-auth", () => {
  const created = { "POST /services/create": { body: { ID: idOf("new") } } }
  const create = (...argv: ReadonlyArray<string>) =>
    drydock(["service", "create", "-d", "--no-resolve-image", ...argv], created, { env })

  it("gives the engine the client's credentials for the image's registry with a new service", async () => {
    const { seen } = await create("--with-registry-auth", "registry.example:5000/team/app:1")
    expect(seen.at(-1)?.registryAuth).toEqual(mine)
    const hub = await create("--with-registry-auth", "nginx:alpine")
    expect(hub.seen.at(-1)?.registryAuth).toEqual({
      username: "bob",
      identitytoken: "long",
      serveraddress: "https://index.docker.io/v1/",
    })
  })

  it("is required: without it no credentials are sent", async () => {
    expect((await create("registry.example:5000/team/app:1")).seen.at(-1)).not.toHaveProperty("registryAuth")
  })

  it("sends them with an update, for the image that the service has or gets, instead of keeping those of the spec", async () => {
    const web = service("web")
    const routes = {
      "GET /services/web": { body: web },
      [`POST /services/${web.ID}/update`]: { body: {} },
    }
    const image = "registry.example:5000/team/app:2"
    const argv = ["service", "update", "-d", "--no-resolve-image", "--image", image]
    const sent = await drydock([...argv, "--with-registry-auth", "web"], routes, { env })
    expect(sent.seen.at(-1)).toMatchObject({ registryAuth: mine })
    expect(sent.seen.at(-1)?.query).not.toHaveProperty("registryAuthFrom")
    const kept = await drydock([...argv, "web"], routes, { env })
    expect(kept.seen.at(-1)?.query).toMatchObject({ registryAuthFrom: "spec" })
    expect(kept.seen.at(-1)).not.toHaveProperty("registryAuth")
  })

  it("asks for the image's digest with them, too", async () => {
    const image = "registry.example:5000/team/app:1"
    const digest = `sha256:${"a".repeat(64)}`
    const looked = { [`GET /distribution/${image}/json`]: { body: { Descriptor: { digest } } } }
    const outcome = await drydock(
      ["service", "create", "-d", "--with-registry-auth", image],
      { ...looked, ...created },
      { env },
    )
    expect(outcome.seen.map(({ registryAuth }) => registryAuth)).toEqual([mine, mine])
    expect(outcome.seen.at(-1)?.body).toMatchObject({
      TaskTemplate: { ContainerSpec: { Image: `${image}@${digest}` } },
    })
  })

  it("sends them with each service of a stack", async () => {
    const file = join(folder, "compose.yml")
    writeFileSync(file, 'version: "3.8"\nservices:\n  app:\n    image: registry.example:5000/team/app:1\n')
    const routes = {
      ...created,
      "GET /services": { body: [] },
      "GET /networks": { body: [] },
      "POST /networks/create": { body: { ID: idOf("net") } },
      "GET /info": { body: { Swarm: { ControlAvailable: true } } },
    }
    const outcome = await drydock(["stack", "deploy", "-d", "-c", file, "--with-registry-auth", "shop"], routes, {
      env,
    })
    const asked = ["/distribution/registry.example:5000/team/app:1/json", "/services/create"]
    for (const path of asked) expect(outcome.seen.find((one) => one.path === path)?.registryAuth).toEqual(mine)
  })
})

describe("compose", () => {
  const project = (text: string): ReadonlyArray<string> => {
    const file = join(folder, "project.yaml")
    writeFileSync(file, text)
    return ["compose", "-f", file]
  }

  it("builds with all credentials: a base image may come from anywhere", async () => {
    const argv = project("name: shop\nservices: { web: { build: { dockerfile_inline: 'FROM private' } } }")
    const { seen } = await drydock([...argv, "build"], { "POST /build": { raw: Buffer.from("{}\n") } }, { env })
    expect(seen.find(({ path }) => path === "/build")?.registryConfig).toEqual({
      "registry.example:5000": mine,
      "https://index.docker.io/v1/": {
        username: "bob",
        identitytoken: "long",
        serveraddress: "https://index.docker.io/v1/",
      },
    })
  })

  it("pulls, pushes and looks up digests with those for the image", async () => {
    const image = "registry.example:5000/team/app:1"
    const argv = project(`name: shop\nservices: { web: { image: "${image}", build: . } }`)
    const routes = {
      "GET /containers/json": { body: [] },
      "GET /images/json": { body: [] },
      "GET /networks": { body: [] },
      "GET /volumes": { body: { Volumes: [] } },
      "POST /images/create": { raw: Buffer.from("{}\n") },
      "POST /images/registry.example:5000/team/app/push": { raw: Buffer.from("{}\n") },
      [`GET /distribution/${image}/json`]: { body: { Descriptor: { digest: `sha256:${"a".repeat(64)}` } } },
    }
    for (const command of [["pull"], ["push"], ["config", "--resolve-image-digests"]]) {
      const { seen } = await drydock([...argv, ...command], routes, { env })
      expect(seen.at(-1), command.join(" ")).toMatchObject({ registryAuth: mine })
    }
  })
})
