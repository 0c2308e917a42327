import type { StreamHost, StreamServer } from "../../../docker/engine/containers/application.ts"
import type { Socket } from "../../../docker/kernel/socket.ts"
import { Fields } from "../../protocols/fields.ts"
import { hash, hmac, keyRounds } from "../../protocols/hmac.ts"
import { type Document, documentOf, formatDocument, int32, MongoError, readDocument } from "./bson.ts"
import { passwordOf, replyOf, runCommand } from "./commands.ts"

const opcodes = { reply: 1, query: 2_004, message: 2_013 }
const message_max = 16 * 2 ** 20
/** The least that drivers accept. Nobody listens in on a simulated network. */
const [iterations, salt] = [4_096, Buffer.from("simulated salt 1")]

const hello = {
  helloOk: true,
  ismaster: true,
  isWritablePrimary: true,
  minWireVersion: 0,
  maxWireVersion: 21,
  maxBsonObjectSize: message_max,
  maxMessageSizeBytes: message_max,
  maxWriteBatchSize: 100_000,
  saslSupportedMechs: ["SCRAM-SHA-256"],
}

/** The command in the body of a message, with the sequences of documents that follow it. */
function commandOf(opcode: number, body: string): Document {
  const fields = new Fields(body.slice(4))
  if (opcode === opcodes.query) {
    const [$db] = [fields.text().split(".")[0], fields.bytes(8)]
    return { ...readDocument(fields), $db }
  }
  let command: Document = {}
  while (!fields.isEmpty) {
    if (fields.littleEndian(1) === 0) command = { ...readDocument(fields), ...command }
    else {
      const sequence = new Fields(fields.bytes(Math.max(0, fields.littleEndian(4) - 4)))
      const [name, documents]: [string, Array<Document>] = [sequence.text(), []]
      while (!sequence.isEmpty) documents.push(readDocument(sequence))
      command = { ...command, [name]: documents }
    }
  }
  return command
}

/** One connection to a MongoDB. Whoever has logged in may do everything. */
class MongoClient {
  readonly #socket: Socket
  readonly #server: StreamHost
  #received = ""
  /** What SCRAM (RFC 5802) has exchanged so far. */
  #exchanged = ""
  #password = ""
  #isAdmitted = false

  constructor(socket: Socket, server: StreamHost) {
    this.#socket = socket
    this.#server = server
  }

  take(data: string): void {
    this.#received += data
    while (data !== "") {
      if (this.#received.length < 16) return
      const header = new Fields(this.#received.slice(0, 16))
      const [length = 0, id = 0, , opcode = 0] = Array.from({ length: 4 }, () => header.littleEndian(4))
      if (/^(GET|HEAD) /.test(this.#received))
        this.#socket.send(
          "HTTP/1.0 200 OK\r\n\r\nIt looks like you are trying to access MongoDB over HTTP on the native driver port.\n",
        )
      if (length < 16 || length > message_max) break
      if (this.#received.length < length) return
      const reply = formatDocument(replyOf(() => this.#answer(commandOf(opcode, this.#received.slice(16, length)))))
      this.#received = this.#received.slice(length)
      const [kind, start] =
        opcode === opcodes.query ? [opcodes.reply, `${"\0".repeat(16)}${int32(1)}`] : [opcodes.message, "\0".repeat(5)]
      this.#socket.send([16 + start.length + reply.length, 0, id, kind].map(int32).join("") + start + reply)
    }
    this.#socket.close()
  }

  #answer(request: Document): Document {
    const [name = ""] = Object.keys(request)
    const host = this.#server.host()
    if (/^(hello|ismaster)$/i.test(name)) return hello
    if (/^buildinfo$/i.test(name)) return { version: host.env.get("MONGO_VERSION") ?? "8.2.2" }
    if (name === "ping" || name === "endSessions") return {}
    if (name.startsWith("sasl")) {
      const payload = this.#authenticate(String(documentOf(request.payload).$binary).slice(1), request.$db)
      return { conversationId: 1, done: this.#isAdmitted, payload: { $binary: `\0${payload}` } }
    }
    if (this.#setting("USERNAME") && !this.#isAdmitted)
      throw new MongoError(13, `Command ${name} requires authentication`)
    return runCommand(host, request)
  }

  #setting(name: string): string | undefined {
    const { env, files } = this.#server.host()
    const entry = files.find(env.get(`MONGO_INITDB_ROOT_${name}_FILE`) ?? "")
    return entry?.type === "file" ? entry.data.replace(/\n+$/, "") : env.get(`MONGO_INITDB_ROOT_${name}`)
  }

  #authenticate(message: string, database: unknown): string {
    const [, bare, user, nonce] = /^n,,(n=(.*),r=(.*))$/.exec(message) ?? []
    const isRoot = user === this.#setting("USERNAME") && database === "admin"
    const known = user && (isRoot ? this.#setting("PASSWORD") : passwordOf(this.#server.host(), String(database), user))
    if (known) {
      this.#password = known
      const challenge = `r=${nonce}simulated,s=${salt.toString("base64")},i=${iterations}`
      this.#exchanged = `${bare},${challenge}`
      return challenge
    }
    const [final, proof] = message.split(",p=")
    const password = Buffer.from(this.#password, "latin1")
    const salted = keyRounds("sha256", password, Buffer.concat([salt, Uint8Array.of(0, 0, 0, 1)]), iterations).subarray(
      0,
      32,
    )
    const keyOf = (side: string) => hmac("sha256", salted)(Buffer.from(`${side} Key`))
    const sign = (key: Uint8Array) => hmac("sha256", key)(Buffer.from(`${this.#exchanged},${final}`, "latin1"))
    const signature = sign(hash("sha256", keyOf("Client")))
    const expected = Buffer.from(keyOf("Client").map((byte, at) => byte ^ (signature[at] ?? 0)))
    if (this.#exchanged === "" || proof !== expected.toString("base64"))
      throw new MongoError(18, "Authentication failed.")
    this.#isAdmitted = true
    return `v=${sign(keyOf("Server")).toString("base64")}`
  }
}

/** MongoDB on a socket, for its drivers. */
export const mongoServer: StreamServer = (server) => (socket) => {
  const client = new MongoClient(socket, server)
  return (data) => client.take(data)
}
