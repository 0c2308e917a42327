import { execFileSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { describe, expect, it, onTestFinished } from "vitest"
import { hours } from "../../../../core/instant.ts"
import { createRoot, issue } from "../../../../nodes/transport/ca/issue.ts"
import type { RootKeys } from "../../../../nodes/transport/ca/root-ca.ts"
import { beginRotation } from "../../../../nodes/transport/ca/rotation.ts"
import { datesError, tryRotation } from "../../../../nodes/transport/ca/trial.ts"
import { createRequest } from "../../../../nodes/transport/ca/x509.ts"
// Go 1.26 has made these for this test. It derives a key's ID with SHA-256.
import go from "../fixtures/go-roots.json" with { type: "json" }

const now = Date.now()
const own = () => Effect.runPromise(createRoot(now))

function fromOpenSsl(extensions: ReadonlyArray<string>, key = "ec -pkeyopt ec_paramgen_curve:P-256"): RootKeys {
  const cwd = mkdtempSync(join(tmpdir(), "drydock-ca-"))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const isCa = extensions.some((line) => line.startsWith("basicConstraints"))
    ? []
    : ["basicConstraints=critical,CA:true"]
  writeFileSync(
    join(cwd, "ca.cnf"),
    ["[req]", "distinguished_name=name", "[name]", "[ca]", ...isCa, ...extensions].join("\n"),
  )
  const line = `req -x509 -config ca.cnf -extensions ca -newkey ${key} -nodes -keyout key -out cert -subj /CN=company -days 900`
  execFileSync("openssl", line.split(" "), { cwd, stdio: "ignore" })
  return { CACert: readFileSync(join(cwd, "cert"), "utf8"), CAKey: readFileSync(join(cwd, "key"), "utf8") }
}

/** The error of a rotation's trial, on a manager with a certificate of the present root. */
const trialOf = (present: RootKeys, next: RootKeys): Promise<string | undefined> =>
  Effect.gen(function* () {
    const manager = { nodeId: "node1", role: "manager", clusterId: "cluster1", expiry_ms: hours(2), now } as const
    const { csr, key } = yield* createRequest
    const certificate = yield* issue({ ...manager, root: present, csr })
    yield* tryRotation(yield* beginRotation(present, next, now), manager, { certificate, key, trust: present.CACert })
  }).pipe(Effect.match({ onSuccess: () => undefined, onFailure: ({ message }) => message }), Effect.runPromise)

describe("a rotation passes its trial", () => {
  it.each<[string, () => RootKeys]>([
    ["Go", () => go.first],
    ["OpenSSL", () => fromOpenSsl(["subjectKeyIdentifier=hash"])],
    ["OpenSSL with an RSA key", () => fromOpenSsl([], "rsa:2048")],
    ["OpenSSL with a key ID of its own", () => fromOpenSsl(["subjectKeyIdentifier=0102030405"])],
    ["OpenSSL without a key ID", () => fromOpenSsl(["subjectKeyIdentifier=none"])],
  ])("to and from a CA of %s", async (_, make) => {
    const root = make()
    expect(await trialOf(await own(), root)).toBeUndefined()
    expect(await trialOf(root, await own())).toBeUndefined()
    expect(await trialOf(root, go.second)).toBeUndefined()
  })

  it("away from a CA that does not work", async () => {
    expect(await trialOf(fromOpenSsl(["nameConstraints=permitted;DNS:corp.example"]), await own())).toBeUndefined()
  })
})

describe("a rotation fails its trial", () => {
  it.each<[string, () => RootKeys]>([
    ["name constraints", () => fromOpenSsl(["nameConstraints=critical,permitted;DNS:corp.example"])],
    ["a key that may not sign certificates", () => fromOpenSsl(["keyUsage=digitalSignature"])],
    ["an unknown critical extension", () => fromOpenSsl(["1.2.3.4=critical,ASN1:NULL"])],
  ])("to a CA with %s", async (_, make) => {
    expect(await trialOf(await own(), make())).toMatch(/^TLS rejects the certificates of the new CA: ./)
  })

  it("from a CA that may sign no other", async () => {
    const present = fromOpenSsl(["basicConstraints=critical,CA:true,pathlen:0"])
    expect(await trialOf(present, await own())).toMatch(/^nodes that trust the present CA would reject the new one/)
  })
})

it.each([
  ["2019-12-31", /not yet valid: current time 2019-12-31T00:00:00Z is before 2020-01-01T00:00:00Z$/],
  ["2097-12-31", /^none$/],
  ["2098-01-02", /^CA certificate expires too soon$/],
  ["2099-01-02", /^error while validating Root CA Certificate: .* is after 2099-01-01T00:00:00Z$/],
])("a CA's dates are checked as by Docker, on %s", (day, error) => {
  expect(datesError(go.first.CACert, Date.parse(day)) ?? "none").toMatch(error)
})
