// Pebble, the ACME server that Let's Encrypt provides for tests. It really validates challenges, at ports 80 and 443.
import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import { eventually } from "../eventually.ts"
import { type Machine, within } from "../lan.ts"
import { pebbleProgram } from "../real-images.ts"
import { watchDaemon } from "../watchdog.ts"

const run = promisify(execFile)

export interface Pebble {
  /** The URL of its ACME directory. */
  readonly directory: string
  /** The file with the certificate of that URL, which ACME clients must trust. */
  readonly apiCertificate: string
  /** The file with the root of the certificates that it issues, which visitors must trust. */
  readonly rootCertificate: string
  /** Sets a domain's only DNS record. It may cache the last one for 5 s. */
  readonly setRecord: (domain: string, address: string) => void
  /** How many certificates it has issued. */
  readonly issued: () => number
  readonly orders: () => number
  readonly log: () => string
  readonly stop: () => Promise<void>
}

/** Starts it on a machine that the hosts' containers can reach. Without `validity_s`, certificates last for years. */
export async function startPebble(
  { namespace, address }: Machine,
  { validity_s }: { readonly validity_s?: number } = {},
): Promise<Pebble> {
  const folder = mkdtempSync(join(tmpdir(), "drydock-pebble-"))
  const path = (name: string): string => join(folder, name)
  await configure(folder, address, validity_s)

  // With its own copies of these files, it resolves names without a DNS server.
  writeFileSync(path("hosts"), "")
  writeFileSync(path("nsswitch.conf"), "hosts: files\n")
  const script =
    'for name in hosts nsswitch.conf; do mount --bind $name /etc/$name; done; exec "$0" -config config.json'
  const command = ["--pdeathsig", "KILL", "unshare", "--mount", "sh", "-ec", script, pebbleProgram]

  // By default it sleeps, rejects requests and skips challenges at random, to test clients.
  const env = { PATH: process.env.PATH, PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "0", PEBBLE_AUTHZREUSE: "0" }
  const output = openSync(path("log"), "a")
  const child = spawn(...within(namespace, "setpriv", command), { cwd: folder, env, stdio: ["ignore", output, output] })
  closeSync(output)
  watchDaemon("pebble", child, path("log"))

  const log = (): string => readFileSync(path("log"), "utf8")
  const records = new Map<string, string>()
  const pebble: Pebble = {
    directory: `https://${address}:14000/dir`,
    apiCertificate: path("api.pem"),
    rootCertificate: path("root.pem"),
    setRecord: (domain, target) => {
      records.set(domain, `${target} ${domain}\n`)
      writeFileSync(path("hosts"), [...records.values()].join(""))
    },
    issued: () => log().match(/Issued certificate serial/g)?.length ?? 0,
    orders: () => log().match(/Added order/g)?.length ?? 0,
    log,
    stop: async () => {
      if (child.kill("SIGKILL")) await once(child, "exit")
      rmSync(folder, { recursive: true, force: true })
    },
  }

  try {
    const files = ["--cacert", pebble.apiCertificate, "--output", pebble.rootCertificate]
    const curl = within(namespace, "curl", ["-fsS", "--noproxy", "*", ...files, `https://${address}:15000/roots/0`])
    await eventually("pebble serves its root", () => run(...curl), { every_ms: 200, context: log })
    return pebble
  } catch (error) {
    await pebble.stop()
    throw error
  }
}

async function configure(folder: string, address: string, validity_s: number | undefined): Promise<void> {
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout api.key -out api.pem"
  const names = ["-subj", "/CN=pebble", "-addext", `subjectAltName=IP:${address}`]
  await run("openssl", [...request.split(" "), ...names], { cwd: folder })

  const pebble = {
    listenAddress: `${address}:14000`,
    managementListenAddress: `${address}:15000`,
    certificate: "api.pem",
    privateKey: "api.key",
    httpPort: 80,
    tlsPort: 443,
    certificateValidityPeriod: validity_s,
  }
  writeFileSync(join(folder, "config.json"), JSON.stringify({ pebble }))
}
