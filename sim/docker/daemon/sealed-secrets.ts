import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto"
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Schema from "effect/Schema"
import type { SimulatedContainer } from "../engine/containers/container.ts"
import type { Sealed } from "./engine-record.ts"

type Request = SimulatedContainer["Request"]
type File = NonNullable<Request["secrets"]>[number]

const cipher = "aes-256-gcm"
const ivBytes = 12
const tagBytes = 16

const decodeContents = Schema.decodeUnknownSync(Schema.Array(Schema.Tuple([Schema.String, Schema.String])))

/** The path of the key: in memory if the system has /dev/shm, and always outside the data directory. */
const keyPath = (keyId: string): string => join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), `drydock-${keyId}.key`)

/** A container's files that must be encrypted: secrets, and configs with templates, which may contain secrets. */
const privateFiles = ({ Request: { secrets = [], configs = [] } }: SimulatedContainer): ReadonlyArray<File> => [
  ...secrets,
  ...configs.filter(({ spec }) => spec.Templating !== undefined),
]

function withData(container: SimulatedContainer, dataOf: (file: File) => string): SimulatedContainer {
  const files = privateFiles(container)
  const change = (file: File): File =>
    files.includes(file) ? { ...file, spec: { ...file.spec, Data: dataOf(file) } } : file
  const { secrets, configs } = container.Request
  const Request = {
    ...container.Request,
    ...(secrets && { secrets: secrets.map(change) }),
    ...(configs && { configs: configs.map(change) }),
  }
  return { ...container, Request }
}

/** A container as it may be written to the disk: without secrets and registry credentials. */
export function withoutSecrets(container: SimulatedContainer): SimulatedContainer {
  const { Request, ...blank } = withData(container, () => "")
  const { PullOptions: _, ...ContainerSpec } = Request.spec.ContainerSpec ?? {}
  return { ...blank, Request: { ...Request, spec: { ...Request.spec, ContainerSpec } } }
}

/**
 * Keeps the secrets of simulated containers across a restart of the daemon. They are encrypted with a key that is not
 * in the data directory, so a copy of that does not reveal them.
 */
export class SealedSecrets {
  #keyId = randomBytes(16).toString("hex")
  #key: Buffer = randomBytes(32)

  /** Encrypts the containers' secrets. Returns undefined if there are none. */
  seal(containers: ReadonlyArray<SimulatedContainer>): Sealed | undefined {
    const contents = containers.flatMap((container) =>
      privateFiles(container).map(({ id, spec }) => [`${container.Id} ${id}`, spec.Data ?? ""]),
    )
    const path = keyPath(this.#keyId)
    if (contents.length === 0) {
      rmSync(path, { force: true })
      return undefined
    }
    if (!existsSync(path)) writeFileSync(path, this.#key, { mode: 0o600, flag: "wx" })
    const iv = randomBytes(ivBytes)
    const sealer = createCipheriv(cipher, this.#key, iv)
    const data = Buffer.concat([sealer.update(JSON.stringify(contents)), sealer.final()])
    return { keyId: this.#keyId, data: Buffer.concat([iv, sealer.getAuthTag(), data]).toString("base64") }
  }

  /** The containers with their secrets, and the IDs of those whose secrets are lost, as after a reboot or a restore. */
  unseal(
    stored: ReadonlyArray<SimulatedContainer>,
    sealed: Sealed | undefined,
  ): { readonly containers: ReadonlyArray<SimulatedContainer>; readonly lost: ReadonlySet<string> } {
    const contents = sealed ? this.#open(sealed) : new Map<string, string>()
    const lost = new Set<string>()
    const containers = stored.map((container) =>
      withData(container, ({ id, spec }) => {
        const data = contents.get(`${container.Id} ${id}`) ?? (spec.Data || undefined)
        if (data === undefined) lost.add(container.Id)
        return data ?? ""
      }),
    )
    return { containers, lost }
  }

  #open({ keyId, data }: Sealed): ReadonlyMap<string, string> {
    try {
      const key = readFileSync(keyPath(keyId))
      const bytes = Buffer.from(data, "base64")
      const opener = createDecipheriv(cipher, key, bytes.subarray(0, ivBytes))
      opener.setAuthTag(bytes.subarray(ivBytes, ivBytes + tagBytes))
      const text = Buffer.concat([opener.update(bytes.subarray(ivBytes + tagBytes)), opener.final()]).toString()
      const contents = new Map(decodeContents(JSON.parse(text)))
      this.#keyId = keyId
      this.#key = key
      return contents
    } catch {
      return new Map()
    }
  }
}
