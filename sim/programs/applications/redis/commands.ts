import type { AppHost } from "../../../docker/engine/containers/application.ts"
import { SystemError } from "../../../docker/files/error.ts"
import type { Reply } from "../../protocols/resp.ts"
import { patternExpression } from "../../shell/pattern.ts"
import { Keyspace, type MapType, RedisError } from "./keyspace.ts"
import { databases, snapshotsOf } from "./persistence.ts"

/** Its parameters without a default are the arguments that it needs. It takes more only if `tails` says so. */
type Command = (db: Keyspace, ...args: Array<string>) => Reply

export const ok: Reply = { status: "OK" }

function integer(text: string): number {
  if (/^-?\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text)
  throw new RedisError("ERR value is not an integer or out of range")
}

const pairsOf = (words: ReadonlyArray<string>): ReadonlyArray<readonly [string, string]> =>
  words.flatMap((word, at) => (at % 2 === 0 ? [[word, words[at + 1] ?? ""] as const] : []))

/** The word after an option's name; "" for the last word. */
function option(words: ReadonlyArray<string>, name: string): string | undefined {
  const at = words.findIndex((word) => word.toUpperCase() === name)
  return at < 0 ? undefined : (words[at + 1] ?? "")
}

const range = <A>(items: ReadonlyArray<A>, first: string, last: string): Array<A> =>
  items.slice(integer(first), integer(last) + 1 || undefined)

function score(text: string): string {
  if (/inf$/i.test(text)) throw new RedisError("ERR not simulated: infinite scores")
  if (text === "" || Number.isNaN(Number(text))) throw new RedisError("ERR value is not a valid float")
  return String(Number(text))
}

function set(db: Keyspace, key: string, value: string, ...options: Array<string>): Reply {
  const count = (...names: Array<string>): number => names.filter((name) => option(options, name) !== undefined).length
  if (count("NX", "XX") > 1 || count("EX", "PX", "KEEPTTL") > 1) throw new RedisError("ERR syntax error")

  const reply = option(options, "GET") === undefined ? ok : db.string(key)
  if (option(options, db.type(key) === "none" ? "XX" : "NX") !== undefined) return reply === ok ? null : reply
  const [seconds, millis] = [option(options, "EX"), option(options, "PX")]
  const life_ms = seconds ? integer(seconds) * 1_000 : millis ? integer(millis) : undefined
  if (life_ms !== undefined && life_ms <= 0) throw new RedisError("ERR invalid expire time in 'set' command")
  db.set(key, value)
  if (option(options, "KEEPTTL") === undefined) db.expire(key, life_ms && db.now + life_ms)
  return reply
}

function increase(db: Keyspace, key: string, by: number): number {
  const sum = integer(db.string(key) ?? "0") + by
  db.set(key, String(sum))
  return sum
}

function expire(db: Keyspace, key: string, life_ms: number | undefined): number {
  if (db.type(key) === "none") return 0
  db.expire(key, life_ms === undefined ? undefined : db.now + life_ms)
  return 1
}

function timeToLive(db: Keyspace, key: string, unit_ms: number): number {
  const at = db.expiry(key)
  return db.type(key) === "none" ? -2 : at === undefined ? -1 : Math.round((at - db.now) / unit_ms)
}

function changeList(db: Keyspace, key: string, change: (list: Array<string>) => Reply): Reply {
  const list = db.list(key)
  const reply = change(list)
  db.set(key, list)
  return reply
}

/** How many members are new. */
function addMembers(db: Keyspace, key: string, type: MapType, added: ReturnType<typeof pairsOf>): number {
  const before = db.map(key, type)
  const members = [...new Map([...before, ...added])]
  db.set(key, { type, members })
  return members.length - before.size
}

const removeMembers =
  (type: MapType): Command =>
  (db, key, first, ...more) => {
    const map = db.map(key, type)
    const removed = [first, ...more].filter((member) => map.delete(member))
    db.set(key, { type, members: [...map] })
    return removed.length
  }

function increaseMember(db: Keyspace, key: string, type: MapType, member: string, by: number): number {
  const sum = Number(db.map(key, type).get(member) ?? 0) + by
  const why = type === "hash" ? "hash value is not an integer" : "value is not a valid float"
  if (Number.isNaN(sum)) throw new RedisError(`ERR ${why}`)
  addMembers(db, key, type, [[member, String(sum)]])
  return sum
}

const sortedMembers = (db: Keyspace, key: string): Array<[member: string, score: string]> =>
  [...db.map(key, "zset")].sort(([a, x], [b, y]) => Number(x) - Number(y) || (a < b ? -1 : 1))

const ranking: Command = (db, key, first, last, ...options) => {
  const sorted = sortedMembers(db, key)
  const found = range(option(options, "REV") === undefined ? sorted : sorted.reverse(), first, last)
  return option(options, "WITHSCORES") === undefined ? found.map(([member]) => member) : found.flat()
}

/** Whether a score is on the inner side of a bound such as "5", "(5" or "-inf". `side` is 1 for a minimum. */
function within(bound: string, side: 1 | -1): (score: number) => boolean {
  const limit = Number(bound.replace(/^\(/, "").replace(/inf$/i, "Infinity"))
  if (Number.isNaN(limit)) throw new RedisError("ERR min or max is not a float")
  return (score) => side * score > side * limit || (score === limit && !bound.startsWith("("))
}

const rangeByScore: Command = (db, key, min, max, ...options) => {
  let hasScores = false
  let page = { offset: 0, count: -1 }
  while (options.length > 0) {
    const name = options.shift()?.toUpperCase()
    if (name === "WITHSCORES") hasScores = true
    else if (name === "LIMIT" && options.length >= 2) {
      const [offset = 0, count = 0] = options.splice(0, 2).map(integer)
      page = { offset, count }
    } else throw new RedisError("ERR syntax error")
  }

  const bounds = [within(min, 1), within(max, -1)]
  const inRange = sortedMembers(db, key).filter(([, score]) => bounds.every((holds) => holds(Number(score))))
  if (page.offset < 0) return []
  const found = inRange.slice(page.offset, page.count < 0 ? undefined : page.offset + page.count)
  return hasScores ? found.flat() : found.map(([member]) => member)
}

const removeByScore: Command = (db, key, min, max) => {
  const bounds = [within(min, 1), within(max, -1)]
  const before = db.map(key, "zset")
  const members = [...before].filter(([, score]) => !bounds.every((holds) => holds(Number(score))))
  if (members.length < before.size) db.set(key, { type: "zset", members })
  return before.size - members.length
}

const keys: Command = (db, pattern) => db.keys().filter((key) => patternExpression(pattern).test(key))
const remove: Command = (db, first, ...more) => [first, ...more].filter((key) => db.delete(key)).length
/** "OK", whatever came of the change. */
const done = (_: unknown): Reply => ok

const commands: Readonly<Record<string, Command>> = {
  ping: (_, text = "") => text || { status: "PONG" },
  echo: (_, text) => text,
  info: () =>
    "# Server\r\nredis_version:7.4.0\r\nredis_mode:standalone\r\n\r\n# Persistence\r\nloading:0\r\n\r\n# Replication\r\nrole:master\r\n\r\n# Other fields are not simulated\r\n",
  time: ({ now }) => [String(Math.floor(now / 1_000)), String(Math.floor(now % 1_000) * 1_000)],
  // Clients try this feature of Redis Enterprise when they connect.
  client: (_, action = "") =>
    /^maint_/i.test(action) ? { error: `ERR unknown subcommand '${action}'. Try CLIENT HELP.` } : ok,
  save: (db) => done(db.snapshots?.save()),
  bgsave(db) {
    db.snapshots?.save()
    return { status: "Background saving started" }
  },
  dbsize: (db) => db.keys().length,
  flushdb: (db) => done(db.keys().map((key) => db.delete(key))),
  keys,
  scan: (db, _, ...options) => ["0", keys(db, option(options, "MATCH") ?? "*")],
  type: (db, key) => ({ status: db.type(key) }),
  exists: (db, first, ...more) => [first, ...more].filter((key) => db.type(key) !== "none").length,
  del: remove,
  unlink: remove,
  expire: (db, key, seconds) => expire(db, key, integer(seconds) * 1_000),
  pexpire: (db, key, millis) => expire(db, key, integer(millis)),
  pexpireat: (db, key, at) => expire(db, key, integer(at) - db.now),
  persist: (db, key) => (db.expiry(key) === undefined ? 0 : expire(db, key, undefined)),
  ttl: (db, key) => timeToLive(db, key, 1_000),
  pttl: (db, key) => timeToLive(db, key, 1),

  get: (db, key) => db.string(key),
  mget: (db, first, ...more) => [first, ...more].map((key) => (db.type(key) === "string" ? db.string(key) : null)),
  set,
  setex: (db, key, seconds, value) => set(db, key, value, "EX", seconds),
  psetex: (db, key, millis, value) => set(db, key, value, "PX", millis),
  setnx: (db, key, value) => Number(set(db, key, value, "NX") !== null),
  getset: (db, key, value) => set(db, key, value, "GET"),
  mset: (db, key, value, ...more) => done(pairsOf([key, value, ...more]).map((pair) => set(db, ...pair))),
  strlen: (db, key) => db.string(key)?.length ?? 0,
  incr: (db, key) => increase(db, key, 1),
  decr: (db, key) => increase(db, key, -1),
  incrby: (db, key, by) => increase(db, key, integer(by)),
  decrby: (db, key, by) => increase(db, key, -integer(by)),

  rpush: (db, key, first, ...more) => changeList(db, key, (list) => list.push(first, ...more)),
  lpush: (db, key, first, ...more) => changeList(db, key, (list) => list.unshift(...more.reverse(), first)),
  lpop: (db, key) => (db.type(key) === "none" ? null : changeList(db, key, (list) => list.shift() ?? null)),
  rpop: (db, key) => (db.type(key) === "none" ? null : changeList(db, key, (list) => list.pop() ?? null)),
  llen: (db, key) => db.list(key).length,
  lindex: (db, key, index) => db.list(key).at(integer(index)) ?? null,
  lrange: (db, key, first, last) => range(db.list(key), first, last),
  ltrim: (db, key, first, last) => done(db.set(key, range(db.list(key), first, last))),

  hset: (db, key, field, value, ...more) => addMembers(db, key, "hash", pairsOf([field, value, ...more])),
  hmset: (db, key, ...words) => done(addMembers(db, key, "hash", pairsOf(words))),
  hget: (db, key, field) => db.map(key, "hash").get(field) ?? null,
  hmget: (db, key, ...fields) => fields.map((field) => db.map(key, "hash").get(field) ?? null),
  hgetall: (db, key) => [...db.map(key, "hash")].flat(),
  hkeys: (db, key) => [...db.map(key, "hash").keys()],
  hvals: (db, key) => [...db.map(key, "hash").values()],
  hlen: (db, key) => db.map(key, "hash").size,
  hexists: (db, key, field) => Number(db.map(key, "hash").has(field)),
  hincrby: (db, key, field, by) => increaseMember(db, key, "hash", field, integer(by)),
  hdel: removeMembers("hash"),

  sadd: (db, key, first, ...more) => addMembers(db, key, "set", pairsOf([first, ...more].flatMap((one) => [one, ""]))),
  // Redis keeps a set of integers in their order.
  smembers: (db, key) => [...db.map(key, "set").keys()].sort((a, b) => Number(a) - Number(b) || 0),
  sismember: (db, key, member) => Number(db.map(key, "set").has(member)),
  scard: (db, key) => db.map(key, "set").size,
  srem: removeMembers("set"),

  zadd(db, key, first, second, ...more) {
    const scored = pairsOf([first, second, ...more]).map(([given, member]) => [member, score(given)] as const)
    return addMembers(db, key, "zset", scored)
  },
  zincrby: (db, key, by, member) => String(increaseMember(db, key, "zset", member, Number(by))),
  zscore: (db, key, member) => db.map(key, "zset").get(member) ?? null,
  zcard: (db, key) => db.map(key, "zset").size,
  zrange: ranking,
  zrangebyscore: rangeByScore,
  zrevrange: (db, key, first, last, ...options) => ranking(db, key, first, last, "REV", ...options),
  zrem: removeMembers("zset"),
  zremrangebyscore: removeByScore,
}

/** What may follow the arguments that a command needs: any words, pairs of words, or these options. */
const tails: ReadonlyArray<readonly [commands: RegExp, tail: "any" | "pairs" | RegExp]> = [
  [/^(ping|exists|del|unlink|mget|[lr]push|hmget|hdel|sadd|srem|zrem|zrangebyscore|flushdb)$/, "any"],
  [/^(mset|hm?set|zadd)$/, "pairs"],
  [/^set$/, /^( (nx|xx|get|keepttl|[ep]x \S+))*$/i],
  [/^info$/, /^( (server|persistence|replication))*$/i],
  [/^scan$/, /^( (match|count) \S+)*$/i],
  [/^z(rev)?range$/, /^( (withscores|rev))*$/i],
  [/^client$/, /^ (setname|setinfo|no-evict|no-touch|maint_notifications) /i],
  [/^(p?expire|pexpireat|[lr]pop|bgsave)$/, /^$/],
]

/** The commands of a real Redis, by their families and their names. */
const realCommands =
  /^(b?[lz]|[hsx]|geo|pf|bit|bg|br|eval|fcall|get|ms|p?expire|rename|re[aps]|rp|incr|p(set|sub|sync|unsub)|(json|ft|ts|bf)\.|(acl|append|asking|cluster|command|copy|debug|dump|failover|function|memory|migrate|module|monitor|move|object|pubsub|randomkey|role|time|touch|(un)?watch|wait)$)/
const arguments_max = 20_000

/** Why a command is not run, nor queued in a transaction. */
export function commandError([given = "", ...args]: ReadonlyArray<string>): string | undefined {
  const name = given.toLowerCase().replace("flushall", "flushdb")
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined
  if (command === undefined && realCommands.test(name)) return `ERR not simulated: ${name.toUpperCase()}`
  if (command === undefined)
    return `ERR unknown command '${given}', with args beginning with: ${args.map((arg) => `'${arg}' `).join("")}`
  const more = args.slice(Math.max(0, command.length - 1))
  const [, tail] = tails.find(([names]) => names.test(name)) ?? []
  const hasOptions = name === "zadd" && /^(nx|xx|gt|lt|ch|incr)$/i.test(args[1] ?? "")
  if (hasOptions || (tail instanceof RegExp && !tail.test(more.map((word) => ` ${word}`).join(""))))
    return `ERR not simulated: these options of ${name.toUpperCase()}`
  const isOdd = tail === undefined ? more.length > 0 : tail === "pairs" && more.length % 2 === 1
  return isOdd || args.length < command.length - 1 || args.length > arguments_max
    ? `ERR wrong number of arguments for '${name}' command`
    : undefined
}

/** Executes a command that needs no connection of its own. `touched` gets each key that it changes. */
export function redisCommand(
  [given = "", ...args]: ReadonlyArray<string>,
  host: AppHost,
  database = 0,
  touched?: (database: number, key: string) => void,
): Reply {
  const name = given.toLowerCase()
  if (name === "flushall") {
    for (let at = 0; at < databases; at++) redisCommand(["flushdb"], host, at, touched)
    snapshotsOf(host)?.saveIfConfigured()
    return ok
  }
  const refusal = commandError([given, ...args])
  if (refusal) return { error: refusal }
  try {
    const db = new Keyspace(host, database)
    const reply = commands[name]?.(db, ...args) ?? null
    db.save()
    for (const key of db.touched) touched?.(database, key)
    return reply
  } catch (error) {
    if (error instanceof RedisError) return { error: error.message }
    if (error instanceof SystemError) return { error: `MISCONF Errors writing to disk: ${error.message}` }
    throw error
  }
}
