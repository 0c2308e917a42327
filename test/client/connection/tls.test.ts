import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { createServer, type Server } from "node:https"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { tlsFiles } from "../../../client/connection/endpoint.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { createRoot, issue } from "../../../nodes/transport/ca/issue.ts"
import type { RootCA } from "../../../nodes/transport/ca/root-ca.ts"
import { createRequest } from "../../../nodes/transport/ca/x509.ts"

/** A certificate whose name is "localhost", with its key. */
const certificate = (root: RootCA) =>
  Effect.gen(function* () {
    const { csr, key } = yield* createRequest
    const now = Date.now()
    const options = { root, csr, nodeId: "localhost", role: "worker", clusterId: "test", expiry_ms: 0, now } as const
    return { key, cert: yield* issue(options) }
  })

describe("an engine that asks for client certificates", () => {
  const home = mkdtempSync(join(tmpdir(), "drydock-tls-"))
  let server: Server
  let host = ""

  beforeAll(async () => {
    const [ours, others] = await Effect.runPromise(Effect.all([createRoot(Date.now()), createRoot(Date.now())]))
    const save = async (folder: string, authority: RootCA, signer: RootCA) => {
      const { cert, key } = await Effect.runPromise(certificate(signer))
      mkdirSync(join(home, folder))
      for (const [name, text] of Object.entries({ ca: authority.CACert, cert, key }))
        writeFileSync(join(home, folder, `${name}.pem`), text)
    }
    await save(".docker", ours, ours)
    await save("stranger", ours, others)
    await save("distrustful", others, ours)
    const own = await Effect.runPromise(certificate(ours))
    const options = { ...own, ca: ours.CACert, requestCert: true, rejectUnauthorized: true }
    server = createServer(options, (_, response) => response.end('{"Name":"secured"}'))
    await new Promise<void>((resolve) => server.listen(0, "localhost", resolve))
    const address = server.address()
    host = `tcp://localhost:${typeof address === "object" ? address?.port : ""}`
  })
  afterAll(() => {
    server?.close()
    rmSync(home, { recursive: true })
  })

  const info = async (env: Record<string, string>) =>
    httpEngine(host, "test", tlsFiles({ HOME: home, ...env })).get("/info")

  it.each([
    ["~/.docker", {}],
    ["DOCKER_CONFIG", { HOME: "/nowhere", DOCKER_CONFIG: join(home, ".docker") }],
    ["DOCKER_CERT_PATH", { DOCKER_CONFIG: "/nowhere", DOCKER_CERT_PATH: join(home, ".docker") }],
  ])("answers with the certificates in %s", async (_, env) => {
    expect(await info({ DOCKER_TLS_VERIFY: "1", ...env })).toEqual({ Name: "secured" })
  })

  it("is not reached without TLS, with an untrusted client certificate, or if its own certificate is not trusted", async () => {
    await expect(info({})).rejects.toThrow()
    await expect(info({ DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: join(home, "stranger") })).rejects.toThrow()
    await expect(info({ DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: join(home, "distrustful") })).rejects.toThrow()
  })

  it("is not asked at all when certificates are missing", async () => {
    const missing = { DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: join(home, "none") }
    await expect(info(missing)).rejects.toThrow("unable to read the TLS certificates")
  })
})
