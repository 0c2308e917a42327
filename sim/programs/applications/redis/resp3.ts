import { formatResp, type Reply } from "../../protocols/resp.ts"

const double = (score: Reply | undefined): string => `,${score}\r\n`

/** A reply as RESP3 has it, which has more types: which one, follows from the command. Without a command it is a message of a subscription. */
export function formatResp3(reply: Reply, words?: ReadonlyArray<string>): string {
  const name = words?.[0]?.toLowerCase() ?? ""
  if (reply === null) return "_\r\n"
  if (typeof reply === "string" && /^z(score|incrby)$/.test(name)) return double(reply)
  if (!Array.isArray(reply)) return formatResp(reply)
  const items: ReadonlyArray<Reply> = reply
  if (/^z(range|revrange|rangebyscore)$/.test(name) && words?.slice(4).some((word) => /^withscores$/i.test(word))) {
    const pairs = items.flatMap((one, at) => (at % 2 ? [] : `*2\r\n${formatResp(one)}${double(items[at + 1])}`))
    return `*${pairs.length}\r\n${pairs.join("")}`
  }
  const head = /^(hgetall|config|hello)$/.test(name)
    ? `%${items.length / 2}`
    : `${words === undefined ? ">" : name === "smembers" ? "~" : "*"}${items.length}`
  return `${head}\r\n${items.map((item) => formatResp3(item, [])).join("")}`
}
