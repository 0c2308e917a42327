import { textOf } from "../../../core/files/bytes.ts"
import { unpack } from "../../../core/tar/tar.ts"
import { objectAt } from "../../../nodes/api/http/json.ts"
import type { Input } from "../../world/input.ts"

/** Where compose puts the secrets of a standalone container, unless they have a target of their own. */
const secretsFolder = "/run/secrets"

const decoded = (base64 = ""): string => Buffer.from(base64, "base64").toString()

/** The fields of an X-Registry-Auth. One that cannot be read has none. */
function loginIn(auth: string): Readonly<Record<string, unknown>> {
  try {
    return objectAt(JSON.parse(decoded(auth)))
  } catch {
    return {}
  }
}

/**
 * The contents of Docker's secrets, the registry logins and the swarm's keys that an input has. `targets` are the other
 * paths at which containers get secrets.
 */
export function* secretsIn(input: Input, targets: ReadonlyArray<string> = []): Generator<string> {
  yield* inFields(input, "")
  if (input.type === "unlock") yield input.key
  if (input.type !== "engine") return
  const { request } = input
  if (request.op === "extract") yield* secretFiles(request.archive, request.path, targets)
  if (request.op !== "create") return
  for (const { Source = "", Target = "" } of request.container.spec.ContainerSpec?.Mounts ?? [])
    yield* secretFiles(request.files?.[Source] ?? "", Target, targets)
}

function* inFields(value: unknown, field: string, isSecret = false): Generator<string> {
  if (typeof value === "object" && value !== null) {
    const isOfSecret = isSecret || field === "Secrets" || ("op" in value && String(value.op).startsWith("secret."))
    if (!/labels|options/i.test(field) || field === "PullOptions")
      for (const [name, one] of Object.entries(value)) yield* inFields(one, name, isOfSecret)
  } else if (typeof value !== "string") return
  else if (field === "Data" && isSecret) yield decoded(value)
  else if (field === "SigningCAKey") yield value
  else if (field === "auth" || field === "RegistryAuth") {
    const { username, serveraddress: _, ...credentials } = loginIn(value)
    if (credentials.password) yield `${username}:${credentials.password}`
    yield* Object.values(credentials).map(String)
  }
}

function* secretFiles(archive: string, folder: string, targets: ReadonlyArray<string>): Generator<string> {
  const asFolder = (path: string): string => `/${path}/`.replace(/\/+/g, "/")
  const places = [secretsFolder, ...targets].map(asFolder)
  for (const [path, entry] of unpack(Buffer.from(archive, "base64")))
    if (entry.type === "file" && places.some((place) => asFolder(`${folder}/${path}`).startsWith(place)))
      yield textOf(entry.data)
}
