// SQLite reads and locks its files in native code, where no crash of a simulated process would end that.
import { resolve } from "node:path"
import { outside } from "../../async/zone.ts"
import { currentNode, type NodeProcess } from "./process.ts"

/** What a `DatabaseSync` of node:sqlite has in common with the native object behind a database of better-sqlite3. */
interface Database {
  exec(sql: string): unknown
  close(): unknown
  prepare(sql: string): { get(): { readonly file?: string } | undefined }
}

interface Driver {
  readonly Database: { readonly prototype: object }
  readonly Statement: { readonly prototype: object }
  /** "" for a database in memory. */
  fileOf(database: Database): string
}

export const nodeSqlite = ({
  DatabaseSync,
  StatementSync,
}: Record<"DatabaseSync" | "StatementSync", Driver["Database"]>): Driver => ({
  Database: DatabaseSync,
  Statement: StatementSync,
  fileOf: (database) => database.prepare("pragma database_list").get()?.file ?? "",
})

export const betterSqlite = ({ Database, Statement }: Omit<Driver, "fileOf">): Driver => ({
  Database,
  Statement,
  fileOf: (database) => (Reflect.get(database, "memory") ? "" : resolve(Reflect.get(database, "name"))),
})

let isOwnCall = false

/** Undefined if SQLite refuses, as it does for a connection that is closed, or has nothing to roll back. */
function attempt<A>(call: () => A): A | undefined {
  isOwnCall = true
  try {
    return outside(call)
  } catch {
    return undefined
  } finally {
    isOwnCall = false
  }
}

const remedy = "Open the database in start, with a file in node.folder"

/** It belongs to the process that uses it first, because a module may have kept the constructor from its import. */
export class Connection {
  /** Calls that are under way. A function in a statement may end its own process. */
  depth = 0
  /** By statement. One that is not read to its end holds a lock, and better-sqlite3 then refuses to close. */
  readonly iterators = new Map<object, Iterator<unknown>>()
  readonly #database: Database
  readonly #file: string
  /** Undefined if it is the test's, is shared, or is not in the node's folder. */
  #owner: NodeProcess | undefined
  #isReadByTest = false
  #isClosed = false
  readonly #opener: NodeProcess | undefined

  constructor(database: Database, file: string, node: NodeProcess | undefined) {
    this.#database = database
    this.#file = file
    this.#opener = node
    if (!node?.files.owns(file)) return
    this.#owner = node
    const { databases } = node.world
    for (const earlier of databases) earlier.closeIfLeftBy(node.id)
    databases.add(this)
  }

  usedBy(node: NodeProcess | undefined): void {
    if (node === undefined) this.#isReadByTest = true
    if (!node?.isAlive) return
    const { warnings } = node.world
    if (node === this.#owner) node.files.noteSynchronousSave()
    else if (this.#isClosed)
      warnings.add("database", `${node.id} used a database that was closed with the process that opened it`, remedy)
    else if (node !== this.#opener) {
      this.#owner?.world.databases.delete(this)
      this.#owner = undefined
      warnOfSharing(node, this.#file)
    } else if (this.#file !== "" && !node.files.owns(this.#file))
      warnings.add(
        "database",
        `${node.id} used the SQLite database ${this.#file}, outside its folder`,
        `All nodes and runs share it, and no crash closes it. ${remedy}`,
      )
  }

  /** One that the test's checks read loses its transaction now, and is closed when the node opens another. */
  processDied(dead: NodeProcess): void {
    if (dead !== this.#owner) return
    if (this.depth > 0) queueMicrotask(() => this.processDied(dead))
    else if (this.#isReadByTest) this.#abandon()
    else this.close()
  }

  /** Closes it if it belongs to a dead process of this node. */
  closeIfLeftBy(id: string): void {
    if (this.#owner?.id === id && !this.#owner.isAlive) this.close()
  }

  close(): void {
    this.#abandon()
    attempt(() => this.#database.close())
    this.#isClosed = true
    this.#owner?.world.databases.delete(this)
  }

  #abandon(): void {
    for (const iterator of this.iterators.values()) attempt(() => iterator.return?.())
    this.iterators.clear()
    attempt(() => this.#database.exec("rollback"))
  }
}

function warnOfSharing({ id, world }: NodeProcess, file: string): void {
  const what = `${id} used a connection to SQLite${file && ` (${file})`} that its process did not open`
  world.warnings.add("database", what, `It is shared, and no crash closes it. ${remedy}`)
}

/** By database and by statement. */
const connections = new WeakMap<object, Connection>()

/** Calls outside nodes count too, so that the test's own connections are known. */
function follow(
  prototype: object,
  name: string,
  connectionOf: (self: object, node?: NodeProcess) => Connection | undefined,
): void {
  const original: unknown = Reflect.get(prototype, name)
  if (typeof original !== "function") return
  Reflect.set(prototype, name, function (this: object, ...args: Array<unknown>): unknown {
    const node = currentNode()
    const connection = isOwnCall ? undefined : connectionOf(this, node)
    if (connection === undefined) return original.apply(this, args)
    connection.usedBy(node)
    connection.depth++
    try {
      const result = original.apply(this, args)
      if (name === "prepare") connections.set(result, connection)
      if (name === "iterate" && node) connection.iterators.set(this, result)
      return result
    } finally {
      connection.depth--
    }
  })
}

export function followDatabases({ Database, Statement, fileOf }: Driver): void {
  for (const name of ["exec", "prepare", "createTagStore", "applyChangeset"])
    follow(Database.prototype, name, (self, node) => {
      const database = self as Database
      const file = connections.has(self) ? undefined : attempt(() => fileOf(database))
      if (file !== undefined) connections.set(self, new Connection(database, file, node))
      return connections.get(self)
    })
  for (const name of ["run", "get", "all", "iterate"])
    follow(Statement.prototype, name, (self, node) => {
      // It was prepared before the first run.
      if (node && !connections.has(self)) warnOfSharing(node, "")
      return connections.get(self)
    })
}
