import type { Credentials } from "../credentials.ts"

/** OpenSSL's addition to a certificate, in DER, that trusts it for TLS servers and clients. */
const trustedForTls = "3016301406082b0601050507030106082b06010505070302"

/**
 * Roots as the option `ca` of TLS. They are marked as trusted, because a swarm's root may be an intermediate CA, at which
 * OpenSSL would not end a chain. Node's servers ignore `allowPartialTrustChain`.
 */
export const trustAnchors = (roots: string): string =>
  roots.replace(/-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g, (_, base64: string) => {
    const der = Buffer.from(base64, "base64")
    const marked = Buffer.concat([der, Buffer.from(trustedForTls, "hex")]).toString("base64")
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${marked.replace(/.{1,64}/g, "$&\n")}-----END TRUSTED CERTIFICATE-----`
  })

/** The options of TLS for both ends of a link between nodes. */
export const secureContextOf = ({ certificate, key, trust }: Credentials) =>
  ({ cert: certificate, key, ca: trustAnchors(trust), minVersion: "TLSv1.2" }) as const
