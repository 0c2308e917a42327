import { isSecretName } from "../../../core/secret-name.ts"
import type { Input } from "../../world/input.ts"
import { loginIn, secretsInArchive } from "./bytes.ts"

/**
 * The secrets in the fields of an input that are meant for them. They may also appear elsewhere, where they look like
 * any other word.
 */
export function* secretsIn(input: Input): Generator<string> {
  const isConfig = input.type === "request" && input.request.op.startsWith("config.")
  for (const secret of found(input, "")) if (!isConfig) yield secret
}

function* found(value: unknown, name: string): Generator<string> {
  if (typeof value === "string") yield* inString(value, name)
  else if (Array.isArray(value)) for (const one of value) yield* found(one, name)
  else if (typeof value === "object" && value !== null)
    for (const [field, one] of Object.entries(value))
      if (field !== "Configs") yield* found(one, name === "files" ? "archive" : field)
}

/**
 * The fields that a container's program reads. There, 64 hex digits are a key (`openssl rand -hex 32`), not a
 * container's ID.
 */
const forPrograms = /^(Env|env|Args|Command|Cmd|Entrypoint|argv|Test)$/

function* inString(value: string, name: string): Generator<string> {
  if (forPrograms.test(name)) yield* value.match(/(?<!sha256:)\b[\da-f]{64}\b/g) ?? []
  const [, variable = "", text = ""] = /^([A-Za-z_][\w.-]*)=(.*)$/s.exec(value) ?? []
  if (name === "Data") yield* secretsInText(Buffer.from(value, "base64").toString())
  else if (name === "archive" || name === "layers") yield* secretsInArchive(value, isSecretName)
  else if (name === "RegistryAuth" || name === "auth") {
    for (const [field, one] of Object.entries(loginIn(value) ?? {}))
      if (typeof one === "string" && !/^(serveraddress|username|email)$/.test(field)) yield one
  } else if (variable !== "" && isSecretName(variable)) yield text
  else if (name === "cookie" || name === "authorization" || name === "token" || name === "SigningCAKey") yield value
}

/**
 * The secrets in the content of a secret: each line counts as one. A config's lines may be anything, so `secretsIn`
 * skips them.
 */
const secretsInText = (text: string): ReadonlyArray<string> => text.split("\n").map((line) => line.trim())
