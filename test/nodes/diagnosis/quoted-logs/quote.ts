import { quoteOf } from "../../../../nodes/diagnosis/log-lines.ts"

/** What a task was given. */
export interface Given {
  readonly secret?: string | Buffer
  readonly variable?: string
}

/** What `why` and a failed deploy quote of a task's log. */
export function quote(log: string, { secret, variable }: Given): string {
  const Data = Buffer.from(secret ?? "").toString("base64")
  const secrets = secret === undefined ? [] : [{ id: "1", spec: { Name: "key", Labels: {}, Data } }]
  const Env = variable === undefined ? [] : [variable]
  return quoteOf(log, { spec: { ContainerSpec: { Env } }, secrets }).Lines.join("\n")
}
