/** A value of Redis's protocol, RESP2. A string is a bulk string, bytes as latin1; null is nil. */
export type Reply =
  | string
  | number
  | null
  | { readonly status: string }
  | { readonly error: string }
  | ReadonlyArray<Reply>

const oneLine = (text: string): string => text.replace(/[\r\n]/g, " ")

export function formatResp(value: Reply): string {
  if (value === null) return "$-1\r\n"
  if (typeof value === "number") return `:${value}\r\n`
  if (typeof value === "string") return `$${value.length}\r\n${value}\r\n`
  if ("status" in value) return `+${oneLine(value.status)}\r\n`
  if ("error" in value) return `-${oneLine(value.error)}\r\n`
  return `*${value.length}\r\n${value.map(formatResp).join("")}`
}

const depth_max = 16

/** The value that begins at `from`, and where it ends; a line without a type is an inline command. Undefined: it is not whole yet. */
export function parseResp(data: string, from = 0, depth = 0): readonly [value: Reply, end: number] | undefined {
  let end = data.indexOf("\n", from) + 1
  if (end === 0) return undefined
  const [type, line] = [data[from], data.slice(from + 1, end).trimEnd()]
  const count = Number(line)
  if (type === "+") return [{ status: line }, end]
  if (type === "-") return [{ error: line }, end]
  if (type === ":") return [count, end]
  if (type !== "$" && type !== "*") return [data.slice(from, end).match(/\S+/g) ?? [], end]
  if (!Number.isInteger(count) || count < 0 || depth > depth_max) return [null, end]
  if (type === "$") return data.length < end + count + 2 ? undefined : [data.slice(end, end + count), end + count + 2]
  const items: Array<Reply> = []
  while (items.length < count) {
    const item = parseResp(data, end, depth + 1)
    if (item === undefined) return undefined
    items.push(item[0])
    end = item[1]
  }
  return [items, end]
}
