import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import type { Identity } from "../../node/identity.ts"
import { newDataKey } from "../../transport/autolock/sealing.ts"
import type { Credentials } from "../../transport/credentials.ts"

/** The `material` of a real node's certificate: keys, certificates, and the key that encrypts its manager's storage. */
export interface NodeCredentials extends Credentials {
  /** The 32-byte key that encrypts the node's storage. It stays the same for as long as the node is in its swarm. */
  readonly dataKey: Uint8Array
}

const Text = Schema.fromJsonString(
  Schema.Struct({ certificate: Schema.String, key: Schema.String, trust: Schema.String, dataKey: Schema.String }),
)
const decode = Schema.decodeUnknownOption(Text)

export const encodeCredentials = ({ certificate, key, trust, dataKey }: NodeCredentials): string =>
  JSON.stringify({ certificate, key, trust, dataKey: Buffer.from(dataKey).toString("base64") })

function decodeCredentials(text: string): NodeCredentials | undefined {
  const found = Option.getOrUndefined(decode(text))
  return found && { ...found, dataKey: new Uint8Array(Buffer.from(found.dataKey, "base64")) }
}

export const credentialsOf = (identity: Identity): NodeCredentials | undefined =>
  decodeCredentials(identity.certificate.material)

/** A node's new credentials. The data key of earlier ones is kept. */
export const credentialsWith = (credentials: Credentials, before: NodeCredentials | undefined): NodeCredentials => ({
  ...credentials,
  dataKey: before?.dataKey ?? newDataKey(),
})
