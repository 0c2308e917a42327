import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { createServer, type RequestListener, type Server } from "node:http"
import { createServer as createTlsServer } from "node:https"
import { type AddressInfo, connect } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { afterAll, beforeAll, describe, expect, it, onTestFinished, test, vi } from "vitest"
import { createRoot, issue } from "../../nodes/transport/ca/issue.ts"
import { createRequest } from "../../nodes/transport/ca/x509.ts"
import { challengesIn } from "../../rehearsal/registry/challenge.ts"
import { lookUpImages } from "../../rehearsal/registry/look-up.ts"
import { isDirect } from "../../rehearsal/registry/proxy.ts"
import { addressesIn, resolveName } from "../../rehearsal/registry/resolve-name.ts"
import { isInsecure } from "../../rehearsal/registry/trust.ts"

// Everything in this file happens on 127.0.0.1: names are those of servers behind a proxy of its own.

/** The port of a server that lasts as long as the test. */
async function listening(server: Server): Promise<number> {
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done))
  onTestFinished(() => {
    server.closeAllConnections()
    server.close()
  })
  return (server.address() as AddressInfo).port
}

const Healthcheck = { Test: ["CMD", "ready"] }

/** Answers by path, with JSON. Everything else is not there. */
const answers =
  (bodies: Readonly<Record<string, unknown>>): RequestListener =>
  ({ url = "" }, response) => {
    if (!(url in bodies)) response.writeHead(404)
    response.end(JSON.stringify(bodies[url] ?? {}))
  }

const own = {
  "/v2/app/manifests/sha256:a": { config: { digest: "sha256:b" } },
  "/v2/app/blobs/sha256:b": { config: { Healthcheck } },
}

describe("a registry's answers are told apart", () => {
  const refusing = (status: number, challenge = ""): RequestListener => {
    return (_, response) => void response.writeHead(status, { "www-authenticate": challenge }).end()
  }

  it.each([
    [401, "returned 401: the image does not exist, or needs 'docker login'"],
    [403, "returned 403: the image does not exist, or needs 'docker login'"],
    [429, "returned 429: too many requests"],
    [503, "returned 503"],
  ])("%i", async (status, words) => {
    const host = `127.0.0.1:${await listening(createServer(refusing(status)))}`
    const gone = `127.0.0.1:${await listening(createServer(answers({})))}`
    const { images, assumed } = await lookUpImages([`${host}/app:1`, `${gone}/app:1`])
    expect(images).toEqual([{ repository: `${gone}/app:1`, exists: false }])
    expect(assumed).toEqual([`${host}/app:1 exists (${host} ${words})`])
  })

  it("a 401 despite an anonymous token means that the image is missing or needs a login", async () => {
    const server = createServer(({ url = "", headers }, response) => {
      if (url.startsWith("/token")) return response.end('{"token":"t"}')
      const challenge = `Bearer realm="http://${headers.host}/token",service="r",error="insufficient_scope"`
      return response.writeHead(401, { "www-authenticate": challenge }).end()
    })
    const host = `127.0.0.1:${await listening(server)}`
    expect((await lookUpImages([`${host}/app:1`])).assumed).toEqual([
      `all images exist (${host} returned 401: the image does not exist, or needs 'docker login')`,
    ])
  })
})

it("a registry that offers Basic and Bearer authentication is queried with the one that works", async () => {
  const server = createServer(({ url = "", headers }, response) => {
    if (url.startsWith("/token")) return response.writeHead(403).end()
    if (headers.authorization === `Basic ${Buffer.from("ann:pw").toString("base64")}`)
      return response.writeHead(404).end()
    const challenge = [`Basic realm="a, b"`, `Bearer realm="http://${headers.host}/token",service="r"`]
    return response.writeHead(401, { "www-authenticate": challenge }).end()
  })
  const image = `127.0.0.1:${await listening(server)}/app:1`
  const credentials = () => ({ username: "ann", password: "pw" })
  expect((await lookUpImages([image], { credentials })).images).toEqual([{ repository: image, exists: false }])
})

it.each([
  ["without platforms", [{ digest: "sha256:a" }]],
  [
    "with an attestation first",
    [{ digest: "sha256:x", platform: { os: "unknown", architecture: "unknown" } }, { digest: "sha256:a" }],
  ],
  [
    "of several machines",
    [
      { digest: "sha256:x", platform: { os: "linux", architecture: "arm64" } },
      { digest: "sha256:a", platform: { os: "linux", architecture: "amd64" } },
    ],
  ],
])("an index %s resolves to the image", async (_, manifests) => {
  const host = `127.0.0.1:${await listening(createServer(answers({ "/v2/app/manifests/1": { manifests }, ...own })))}`
  expect(await lookUpImages([`${host}/app:1`])).toEqual({
    images: [{ repository: `${host}/app`, healthcheck: Healthcheck }],
    assumed: [],
  })
})

it.each([
  ["an index of nothing", { manifests: [] }],
  ["an index for another system", { manifests: [{ digest: "sha256:x", platform: { os: "windows" } }] }],
  ["a manifest without settings", { schemaVersion: 1 }],
])("an image with %s is known only to exist", async (_, manifest) => {
  const host = `127.0.0.1:${await listening(createServer(answers({ "/v2/app/manifests/1": manifest })))}`
  expect(await lookUpImages([`${host}/app:1`])).toEqual({ images: [{ repository: `${host}/app` }], assumed: [] })
})

describe("registries over TLS", () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-registry-"))
  const asked: Array<string> = []
  let serverFor: (name: string, answer: RequestListener) => Promise<number>

  beforeAll(async () => {
    const root = await Effect.runPromise(createRoot(Date.now()))
    writeFileSync(join(folder, "ca.pem"), root.CACert)
    serverFor = async (name, answer) => {
      const { csr, key } = await Effect.runPromise(createRequest)
      const options = {
        root,
        csr,
        nodeId: name,
        role: "worker",
        clusterId: "test",
        expiry_ms: 0,
        now: Date.now(),
      } as const
      return listening(createTlsServer({ key, cert: await Effect.runPromise(issue(options)) }, answer))
    }
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  /** Everybody is behind a proxy, and is this server. */
  async function behindProxy(name: string, answer: RequestListener): Promise<void> {
    const port = await serverFor(name, answer)
    const proxy = createServer().on("connect", ({ url = "" }, client) => {
      asked.push(url)
      const socket = connect(port, "127.0.0.1", () => client.write("HTTP/1.1 200 OK\r\n\r\n"))
      client.pipe(socket).pipe(client)
      for (const one of [client, socket]) one.on("error", () => one.destroy())
    })
    vi.stubEnv("HTTPS_PROXY", `http://127.0.0.1:${await listening(proxy)}`)
    vi.stubEnv("NO_PROXY", "10.0.0.0/8")
    onTestFinished(() => void vi.unstubAllEnvs())
  }

  it("are verified with the system's trusted CAs, not only Node's", async () => {
    await behindProxy("far.invalid", answers({}))
    expect((await lookUpImages(["far.invalid/app:1"])).assumed).toEqual([
      "all images exist (the certificate of far.invalid is not trusted)",
    ])
    vi.stubEnv("SSL_CERT_FILE", join(folder, "ca.pem"))
    expect((await lookUpImages(["far.invalid/app:1"])).images).toEqual([
      { repository: "far.invalid/app:1", exists: false },
    ])
    expect(new Set(asked)).toEqual(new Set(["far.invalid:443"]))
  })

  it("Docker Hub answers 401 for an official image that does not exist", async () => {
    await behindProxy("registry-1.docker.io", (_, response) => response.writeHead(401).end())
    vi.stubEnv("SSL_CERT_FILE", join(folder, "ca.pem"))
    const { images, assumed } = await lookUpImages(["ngnix:1", "me/app:1"])
    expect(images).toEqual([{ repository: "ngnix:1", exists: false }])
    expect(assumed).toEqual([
      "me/app:1 exists (docker.io returned 401: the image does not exist, or needs 'docker login')",
    ])
  })

  it("on localhost need no trusted certificate, as in docker", async () => {
    const host = `localhost:${await serverFor("other", answers({}))}`
    expect((await lookUpImages([`${host}/app:1`])).images).toEqual([{ repository: `${host}/app:1`, exists: false }])
  })

  it("are not followed when they redirect to plain HTTP", async () => {
    const reached: Array<string> = []
    const inside = await listening(
      createServer(({ url = "" }, response) => {
        reached.push(url)
        response.end("{}")
      }),
    )
    await behindProxy("far.invalid", (_, response) =>
      response.writeHead(302, { location: `http://127.0.0.1:${inside}/latest/meta-data` }).end(),
    )
    vi.stubEnv("SSL_CERT_FILE", join(folder, "ca.pem"))
    expect((await lookUpImages(["far.invalid/app:1"])).assumed).toEqual([
      "all images exist (far.invalid redirects to an unencrypted address)",
    ])
    expect(reached).toEqual([])
  })
})

test.each([
  ["", "registry.example", false],
  ["*", "registry.example", true],
  ["example", "registry.example", true],
  ["registry.example", "registry.example", true],
  ["registry.example", "eu.registry.example", true],
  ["registry.example", "my-registry.example", false],
  [".registry.example", "eu.registry.example", true],
  [".registry.example", "registry.example", false],
  ["*.registry.example", "eu.registry.example", true],
  ["Registry.Example:443", "registry.example", true],
  ["registry.example:5000", "registry.example", false],
  ["registry.example:5000", "registry.example:5000", true],
  ["10.0.0.0/8", "10.1.2.3", true],
  ["10.0.0.0/8", "10.1.2.3:5000", true],
  ["10.0.0.0/8", "11.1.2.3", false],
  ["10.0.0.0/8", "registry.example", false],
  ["10.1.2.3", "10.1.2.3:5000", true],
  ["10.1.2.3:5000", "10.1.2.3", false],
  ["fd00::/8", "[fd00::1]:5000", true],
  ["fd00::1", "[fd00:0:0::1]", true],
  ["[fd00::1]:5000", "[fd00::1]:5000", true],
  ["a, b\tregistry.example", "registry.example", true],
  ["", "localhost:5000", true],
  ["", "127.0.0.1:5000", true],
  ["", "[::1]", true],
])("NO_PROXY=%j: %s is asked directly: %s", (noProxy, host, expected) => {
  expect(isDirect(noProxy, new URL(`https://${host}`))).toBe(expected)
})

test.each([
  [
    'Bearer realm="https://a/t",service="r",scope="repository:a/b:pull,push"',
    [["bearer", { realm: "https://a/t", service: "r", scope: "repository:a/b:pull,push" }]],
  ],
  [
    'Basic realm="a \\"b\\", c", BEARER realm=x',
    [
      ["basic", { realm: 'a "b", c' }],
      ["bearer", { realm: "x" }],
    ],
  ],
  [
    "Negotiate, Basic",
    [
      ["negotiate", {}],
      ["basic", {}],
    ],
  ],
  ["", []],
])("the header %s has the authentication challenges %j", (header, expected) => {
  expect(challengesIn(header).map(({ scheme, parameters }) => [scheme, parameters])).toEqual(expected)
})

test("names in the hosts file resolve to its addresses", async () => {
  const hosts = "127.0.0.1 localhost\n# 10.0.0.1 registry\n10.0.0.2\tregistry.lan Registry # here\nfd00::2 registry\n"
  expect(addressesIn(hosts, "registry")).toEqual([
    { address: "10.0.0.2", family: 4 },
    { address: "fd00::2", family: 6 },
  ])
  expect((await resolveName("localhost", new AbortController().signal))[0]).toMatchObject({
    family: expect.any(Number),
  })
})

test.each([
  ["registry:5000", "127.0.0.5", [], true],
  ["registry:5000", "10.0.0.5", [], false],
  ["registry:5000", "10.0.0.5", ["registry:5000"], true],
  ["registry:5000", "10.0.0.5", ["10.0.0.0/8"], true],
  ["registry:5000", "10.0.0.5", ["registry"], false],
])("%s at %s, with %j in docker's settings, counts as an insecure registry: %s", (host, address, named, expected) => {
  expect(isInsecure(host, [{ address, family: 4 }], named)).toBe(expected)
})
