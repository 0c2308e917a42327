import { createHash, createHmac, pbkdf2Sync } from "node:crypto"
import { expect, test } from "vitest"
import {
  type Document,
  documentOf,
  formatDocument,
  int32,
  readDocument,
} from "../../../../sim/programs/applications/mongo/bson.ts"
import { Fields } from "../../../../sim/programs/protocols/fields.ts"
import { ByHand } from "../../docker/by-hand.ts"

/** Sends bytes to a new server, and returns what has come since the last call. */
function connect(image: string, port: number, Env: ReadonlyArray<string>): (data: string) => string {
  const { engine } = new ByHand().up("db", image, { Env })
  const container = engine.container("db")
  const socket = container && engine.servers.at(container, port).open?.()
  const received: Array<string> = []
  socket?.receive((data) => received.push(data))
  return (data) => {
    socket?.send(data)
    return received.splice(0).join("")
  }
}

function mongo(...env: ReadonlyArray<string>): (command: Document) => Document {
  const exchange = connect("mongo", 27_017, env)
  return (command) => {
    const body = `\0\0\0\0\0${formatDocument({ ...command, $db: command.$db ?? "shop" })}`
    return readDocument(new Fields(exchange([16 + body.length, 1, 0, 2_013].map(int32).join("") + body).slice(21)))
  }
}

test("BSON is written as its specification's example has it", () => {
  expect(formatDocument({ hello: "world" })).toBe("\x16\0\0\0\x02hello\0\x06\0\0\0world\0\0")
})

test("MongoDB finds, changes and sums documents, and keeps keys unique", () => {
  const run = mongo()
  const found = (command: Document) => documentOf(run(command).cursor).firstBatch
  run({ createIndexes: "items", indexes: [{ name: "name_1", key: { name: 1 }, unique: true }] })
  run({ insert: "items", documents: [1, 2.5, 3].map((price, _id) => ({ _id, name: `n${_id}`, price })) })
  expect(run({ insert: "items", documents: [{ _id: 9, name: "n1" }] })).toMatchObject({ ok: 0, code: 11_000 })
  const u = { $inc: { price: 1 }, $push: { tags: "sale" } }
  expect(run({ update: "items", updates: [{ q: { price: { $gt: 2 } }, u, multi: true }] })).toMatchObject({
    nModified: 2,
  })
  expect(found({ find: "items", filter: { tags: "sale" }, sort: { price: -1 }, projection: { price: 1 } })).toEqual([
    { _id: 2, price: 4 },
    { _id: 1, price: 3.5 },
  ])
  expect(
    run({ findAndModify: "items", query: { name: "new" }, update: u, upsert: true, new: true }).value,
  ).toMatchObject({ name: "new", price: 1 })
  expect(run({ delete: "items", deletes: [{ q: { _id: { $in: [0, 1] } }, limit: 1 }] })).toMatchObject({ n: 1 })
  expect(found({ aggregate: "items", pipeline: [{ $group: { _id: null, sum: { $sum: "$price" } } }] })).toEqual([
    { _id: null, sum: 8.5 },
  ])
  expect(run({ aggregate: "items", pipeline: [{ $out: "a" }] })).toMatchObject({ errmsg: "not simulated: $out" })
})

test.each([
  ["secret", 1],
  ["wrong", 0],
])("MongoDB with a root user answers the password %s with ok: %i", (password, ok) => {
  const run = mongo("MONGO_INITDB_ROOT_USERNAME=root", "MONGO_INITDB_ROOT_PASSWORD=secret")
  const say = (step: string, text: string) =>
    String(documentOf(run({ [step]: 1, payload: { $binary: `\0${text}` }, $db: "admin" }).payload).$binary).slice(1)
  const challenge = say("saslStart", "n,,n=root,r=abc")
  const [nonce, salt = "", rounds] = challenge.split(",").map((part) => part.slice(2))
  const salted = pbkdf2Sync(password, Buffer.from(salt, "base64"), Number(rounds), 32, "sha256")
  const key = createHmac("sha256", salted).update("Client Key").digest()
  const signature = createHmac("sha256", createHash("sha256").update(key).digest())
    .update(`n=root,r=abc,${challenge},c=biws,r=${nonce}`)
    .digest()
  say(
    "saslContinue",
    `c=biws,r=${nonce},p=${Buffer.from(key.map((byte, at) => byte ^ signature.readUInt8(at))).toString("base64")}`,
  )
  expect(run({ find: "items" }).ok).toBe(ok)
})

test("MySQL executes a prepared statement with binary values", () => {
  const exchange = connect("mysql", 3_306, ["MYSQL_ALLOW_EMPTY_PASSWORD=1"])
  const send = (body: string, sequence = 0) => exchange(int32(body.length | (sequence << 24)) + body)
  expect(send(`${int32(0x8200)}${"\0".repeat(28)}root\0\0`, 1)).toContain("mysql_native_password")
  send("\x16select ? + 1, ?, ?, '?'")
  const reply = send(`\x17${int32(1)}\0${int32(1)}\x04\x01\x03\0\xfd\0\x06\0${int32(41)}\x02a'`)
  expect(reply).toContain(`\0\x10${int32(42)}${int32(0)}\x02a'\x01?`)
})

test.each([
  ["postgres", "psycopg2-binary", "psycopg2", "postgres"],
  ["mysql", "mysql-connector-python", "mysql.connector", "root"],
])("Python stores in %s, and is refused with a wrong password", (image, distribution, module, user) => {
  const host = new ByHand().up("db", image, {
    Env: ["POSTGRES_PASSWORD=pw", "MYSQL_ROOT_PASSWORD=pw", "POSTGRES_DB=shop", "MYSQL_DATABASE=shop"],
  })
  const script = `import ${module}
def connect(password):
    return ${module}.connect(host="${host.state("db")?.Addresses?.[0]?.IPAddress}", user="${user}", password=password, database="shop")
cursor = connect("pw").cursor()
cursor.execute("create table notes (id serial, text text)")
cursor.execute("insert into notes (text) values (%s), (%s)", ("it's", None))
print(cursor.rowcount)
cursor.execute("select * from notes")
print(cursor.fetchall())
connect("wrong")
`
  host.up("app", "python", { Cmd: ["sleep", "inf"] }, { "/app.py": script })
  expect(host.sh("app", `pip install ${distribution} > /dev/null; python /app.py`)).toMatch(
    /^2\n\[\(1, "it's"\), \(2, None\)\]\n.*OperationalError/s,
  )
})
