// The projects in examples/edge and examples/https on real engines, with pebble in place of Let's Encrypt.
import { execFile } from "node:child_process"
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import type { Dockerd } from "../dockerd.ts"
import { replaceIn } from "../guestbook.ts"
import { type Machine, within } from "../lan.ts"
import { main } from "../node-process.ts"
import { importRealImage } from "../real-images.ts"
import type { Pebble } from "./pebble.ts"

export const siteDomain = "site.test"

/** The paths and the command of the official image. It trusts no server but pebble. */
const caddyDockerfile = `FROM real/caddy-2.11
COPY pebble.pem /etc/ssl/certs/ca-certificates.crt
ENV XDG_CONFIG_HOME=/config XDG_DATA_HOME=/data
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]
`

/** Gives an engine the images that it would pull for the projects. It keeps a Node image that it has. */
export async function addSiteImages(
  engine: Pick<Dockerd, "folder" | "docker">,
  ...pebbles: ReadonlyArray<Pebble>
): Promise<void> {
  const context = mkdtempSync(join(engine.folder, "caddy-"))
  writeFileSync(join(context, "pebble.pem"), pebbles.map(({ apiCertificate }) => readFileSync(apiCertificate)).join(""))
  writeFileSync(join(context, "Dockerfile"), caddyDockerfile)
  await importRealImage(engine, "caddy-2.11")
  await engine.docker("build", "--quiet", "--tag", "caddy:2-alpine", context)

  if ((await engine.docker("images", "--quiet", "node:22-alpine")).trim() !== "") return
  await importRealImage(engine, "node")
  await engine.docker("tag", "real/node", "node:22-alpine")
}

/** Copies the projects to `edge` and `site` in a folder, and makes them use `siteDomain` and pebble. */
export function copyProjects(folder: string, pebble: Pebble): void {
  cpSync(join(main, "../../../examples/https"), join(folder, "site"), { recursive: true })
  cpSync(join(main, "../../../examples/edge"), join(folder, "edge"), { recursive: true })
  replaceIn(join(folder, "edge/conf/Caddyfile"), "www.example.com", siteDomain)
  writeFileSync(join(folder, "edge/.env"), `ACME_CA=${pebble.directory}\n`)
}

/**
 * Requests the page from the host at `address`, and returns what curl prints. Rejects if the certificate is not valid,
 * or if the status is an error.
 *
 * @param options - More options of curl.
 */
export async function visitSite(
  visitor: Machine,
  address: string,
  domain: string,
  pebble: Pebble,
  ...options: ReadonlyArray<string>
): Promise<string> {
  const route = ["--noproxy", "*", "--resolve", `${domain}:443:${address}`]
  const checks = ["-fsS", "--max-time", "60", "--cacert", pebble.rootCertificate]
  const curl = within(visitor.namespace, "curl", [...route, ...checks, ...options, `https://${domain}/`])
  return (await promisify(execFile)(...curl)).stdout
}
