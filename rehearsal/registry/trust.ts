import { existsSync, readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { createSecureContext, rootCertificates, type SecureContext } from "node:tls"
import { contains, parseAddress, parseCidr } from "../../core/ip.ts"
import type { ResolvedAddress } from "./resolve-name.ts"

/** Where docker looks for the certificates of registries, and for its settings. */
const dockerFolder = "/etc/docker"

/** Where systems keep their trusted certificate authorities. Node has its own list. */
const bundles = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/cert.pem",
]

/** All certificate authorities that the system and docker trust for a registry, such as "host:5000". */
export function authoritiesFor(registry: string): SecureContext {
  const own = join(dockerFolder, "certs.d", registry)
  const files = [
    process.env.SSL_CERT_FILE || bundles.find((path) => existsSync(path)),
    process.env.NODE_EXTRA_CA_CERTS,
    ...list(own).flatMap((name) => (name.endsWith(".crt") ? [join(own, name)] : [])),
  ]
  return createSecureContext({ ca: [...rootCertificates, ...files.flatMap((path) => (path ? read(path) : []))] })
}

/**
 * Whether docker accepts a registry with a self-signed certificate or without any. It does for those on this machine,
 * and those in `insecure-registries` of its settings.
 */
export function isInsecure(
  registry: string,
  addresses: ReadonlyArray<ResolvedAddress>,
  named: ReadonlyArray<string> = insecureRegistries(),
): boolean {
  return ["127.0.0.0/8", "::1/128", ...named].some((entry) => {
    const network = parseCidr(entry)
    if (network === undefined) return entry.replace(/^https?:\/\//, "") === registry
    return addresses.some(({ address }) => {
      const parsed = parseAddress(address)
      return parsed !== undefined && contains(network, parsed)
    })
  })
}

function insecureRegistries(): ReadonlyArray<string> {
  try {
    const settings = JSON.parse(readFileSync(join(dockerFolder, "daemon.json"), "utf8"))
    const named: unknown = settings?.["insecure-registries"]
    return Array.isArray(named) ? named.map(String) : []
  } catch {
    return []
  }
}

const list = (folder: string): ReadonlyArray<string> => {
  try {
    return readdirSync(folder)
  } catch {
    return []
  }
}

const read = (path: string): ReadonlyArray<Buffer> => {
  try {
    return [readFileSync(path)]
  } catch {
    return []
  }
}
