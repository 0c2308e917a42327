import type { Instruction } from "../build/instruction.ts"

/** A `--mount` option of a RUN. */
export interface Mount {
  readonly type: string
  readonly target: string
  readonly source: string
  /** The stage or image to mount from. Undefined means the build context. */
  readonly from: string | undefined
  readonly id: string
  readonly required: boolean
  /** The variable that a secret becomes. */
  readonly env: string | undefined
}

export function mountsOf({ name, source }: Instruction): ReadonlyArray<Mount> {
  const [, flags = ""] = /^\S+((?:\s+--\S+)*)/.exec(source) ?? []
  if (name !== "RUN") return []
  return [...flags.matchAll(/--mount=(\S+)/g)].map(([, text = ""]) => {
    const options = new Map(
      text.split(",").map((pair) => [pair.replace(/=.*$/, "").toLowerCase(), pair.replace(/^[^=]*=?/, "")]),
    )
    const option = (...names: ReadonlyArray<string>) =>
      names.map((one) => options.get(one)).find((one) => one !== undefined)
    const type = option("type") ?? "bind"
    const id = option("id")
    const target = option("target", "dst", "destination")
    const env = option("env")
    return {
      type,
      target: target ?? (type === "secret" && env === undefined ? `/run/secrets/${id ?? ""}` : ""),
      source: option("source", "src") ?? "",
      from: option("from"),
      id: id ?? target ?? "",
      required: options.has("required") && options.get("required") !== "false",
      env,
    }
  })
}
