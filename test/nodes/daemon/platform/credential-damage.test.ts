import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { credentialsOf, encodeCredentials } from "../../../../nodes/daemon/platform/credentials.ts"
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
