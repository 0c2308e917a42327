import { webcrypto } from "node:crypto"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { credentialsOf, encodeCredentials } from "../../../../nodes/daemon/platform/credentials.ts"
import { toPem } from "../../../../nodes/transport/ca/root-ca.ts"
import { x509 } from "../../../../nodes/transport/ca/x509.ts"
import { identityIn, unpacked } from "../../../releases/stored-cluster.ts"

it.each(["key", "certificate", "trust"] as const)(
  "a flipped bit in a node's %s is reported as damage",
  async (part) => {
    const folder = join(await unpacked("0.13.0", "cut"), "gone")
    const path = join(folder, "node.json")
    const file = JSON.parse(readFileSync(path, "utf8"))
    const credentials = credentialsOf(identityIn(folder)) ?? expect.unreachable()
    const [, head = "", body = "", tail = ""] = /^(.*?-----\n)([^-]+)(.*)$/s.exec(credentials[part]) ?? []
    const bytes = Buffer.from(body, "base64")

    for (let at = 0; at < bytes.length; at += 9) {
      const flipped = Buffer.from(bytes.map((byte, index) => (index === at ? byte ^ 4 : byte)))
      const pem = `${head}${flipped.toString("base64").replace(/.{1,64}/g, "$&\n")}${tail}`
      file.identity.certificate.material = encodeCredentials({ ...credentials, [part]: pem })
      writeFileSync(path, JSON.stringify(file))
      expect(() => identityIn(folder), `byte ${at}`).toThrow("node.json cannot be read: it is damaged")
    }
  },
)

it("a node opens if it also trusts a CA that is not self-signed", async () => {
  const folder = join(await unpacked("0.13.0", "cut"), "gone")
  const path = join(folder, "node.json")
  const file = JSON.parse(readFileSync(path, "utf8"))
  const credentials = credentialsOf(identityIn(folder)) ?? expect.unreachable()
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" }
  const newKeys = () => webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"])
  const intermediate = await x509.X509CertificateGenerator.create({
    subject: "CN=department",
    issuer: "CN=company",
    publicKey: (await newKeys()).publicKey,
    signingKey: (await newKeys()).privateKey,
    signingAlgorithm: algorithm,
  })

  const trust = credentials.trust + toPem(intermediate)
  file.identity.certificate.material = encodeCredentials({ ...credentials, trust })
  writeFileSync(path, JSON.stringify(file))
  expect(credentialsOf(identityIn(folder))?.trust).toBe(trust)
})
