// SQLite reads and locks its files in native code, where no crash of a simulated process would end that.
//
// A crash rolls a connection back, which releases its ordinary locks. Closing it has to wait, because modules outlive
// a crash, and one may hand the connection and its statements to the next process. So it is closed:
// - before another connection uses its file, if either needs the file for itself;
// - after its run, unless a module has been seen to keep a connection.
import { statSync } from "node:fs"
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
  /** The path of a database's file, or "" for a database in memory. */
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

/**
 * Makes a call of our own to SQLite. Returns undefined if it refuses, as it does for a connection that is closed, or
 * has nothing to roll back.
 */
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

/**
 * Matches the pragmas that need the file for themselves. An exclusive lock outlasts a rollback. So does the shared lock
 * of WAL mode, which blocks both of these pragmas.
 */
const exclusivePragma = /locking_mode\W+exclusive|journal_mode\W+(delete|truncate|persist|memory|off)/i

/** The open connections that belong to a process, dead or alive, of a run that is under way. */
const ofCurrentRuns = new Set<Connection>()

/** The connections of finished runs, oldest first. The next run shows whether a module has kept them. */
const ofFinishedRuns = new Set<Connection>()
const ofFinishedRuns_max = 32

let doModulesKeepConnections = false

/**
 * A connection to SQLite. It belongs to the process that uses it first, because a module may have kept the constructor
 * from its import.
 */
class Connection {
  /** The number of calls under way. A function in a statement may end its own process. */
  depth = 0
  /**
   * The connection's iterators. One that is not read to its end holds a lock, and better-sqlite3 then refuses to close.
   */
  readonly iterators = new Set<Iterator<unknown>>()
  /** The process that owns the connection. Undefined if it is the test's, is shared, or is not in the node's folder. */
  owner: NodeProcess | undefined
  isClosedBySimulation = false
  readonly #database: Database
  readonly #file: string
  /** The inode of the database's file. It identifies the file, whose path is new at each boot. */
  readonly #inode: bigint | undefined
  readonly #opener: NodeProcess | undefined
  #isExclusive = false

  constructor(database: Database, file: string, node: NodeProcess | undefined) {
    this.#database = database
    this.#file = file
    this.#inode = attempt(() => statSync(file, { bigint: true }).ino)
    this.#opener = node
    if (node?.files.owns(file)) this.setOwner(node)
  }

  setOwner(node: NodeProcess | undefined): void {
    this.owner = node
    ofFinishedRuns.delete(this)
    if (node?.isAlive) ofCurrentRuns.add(this)
    else ofCurrentRuns.delete(this)
  }

  /** Prepares for a call on the connection. `node` is undefined for the test's own code. */
  beforeCall(node: NodeProcess | undefined, sql: string): void {
    // A dead process's code may run on, as in a `finally` around process.exit(), but must not commit the rest of a
    // transaction.
    if (this.owner && node && !node.isAlive) throw new Error("the database is not open: its process has exited")
    if (node?.isAlive) this.#noteUser(node)
    if (this.isClosedBySimulation) return

    this.#isExclusive ||= exclusivePragma.test(sql)
    for (const other of ofCurrentRuns) {
      const conflicts = other !== this && other.#inode === this.#inode && (this.#isExclusive || other.#isExclusive)
      if (conflicts && !other.owner?.isAlive) other.close()
    }
  }

  #noteUser(node: NodeProcess): void {
    const warn = (what: string, advice: string): void =>
      node.world.warnings.add("database", `${node.id} ${what}`, advice)

    if (node === this.owner) {
      node.files.noteSynchronousSave()
    } else if (this.isClosedBySimulation) {
      warn("used a database that was closed with the process that opened it", remedy)
    } else if (node.id === this.owner?.id) {
      doModulesKeepConnections = true
      this.setOwner(node)
      warn(
        "used a connection to SQLite that its own earlier process opened",
        `A crash only rolls it back, and its rows carry over into later runs. ${remedy}`,
      )
    } else if (node !== this.#opener) {
      this.setOwner(undefined)
      warnOfSharing(node, this.#file)
    } else if (this.#file !== "" && !node.files.owns(this.#file)) {
      warn(
        `used the SQLite database ${this.#file}, outside its folder`,
        `All nodes and runs share it, and no crash closes it. ${remedy}`,
      )
    }
  }

  /** Releases the connection's locks, because its process has died. */
  release(): void {
    if (this.depth > 0) {
      queueMicrotask(() => this.release())
      return
    }
    for (const iterator of this.iterators) attempt(() => iterator.return?.())
    this.iterators.clear()
    attempt(() => this.#database.exec("rollback"))
    // Windows can neither rename nor remove a folder that has an open file.
    if (process.platform === "win32") this.close()
  }

  close(): void {
    attempt(() => this.#database.close())
    this.isClosedBySimulation = true
    this.setOwner(undefined)
  }
}

export function releaseDatabases(dead: NodeProcess): void {
  for (const connection of ofCurrentRuns) if (connection.owner === dead) connection.release()
}

/**
 * Releases the locks of a run's connections, and closes the oldest connections of finished runs. Call it at the end of
 * the run, after its checks.
 */
export function retireDatabases(world: NodeProcess["world"]): void {
  for (const connection of ofCurrentRuns) {
    if (connection.owner?.world !== world) continue
    ofCurrentRuns.delete(connection)
    ofFinishedRuns.add(connection)
    connection.release()
  }
  closeAllBut(ofFinishedRuns_max)
}

function closeAllBut(newest: number): void {
  // A later test may use any connection that a module keeps. The garbage collector closes the others.
  if (doModulesKeepConnections) ofFinishedRuns.clear()
  for (const connection of ofFinishedRuns) if (ofFinishedRuns.size > newest) connection.close()
}

let searches = 0

/** Begins one call of `assertElection`. Returns the function that closes what its runs have left open. */
export function holdDatabases(): () => void {
  searches++
  return () => {
    if (--searches > 0) return
    closeAllBut(0)
    doModulesKeepConnections = false
  }
}

function warnOfSharing({ id, world }: NodeProcess, file: string): void {
  const what = `${id} used a connection to SQLite${file && ` (${file})`} that its process did not open`
  world.warnings.add("database", what, `It is shared, and no crash closes it. ${remedy}`)
}

/** The connection of each database and statement object. */
const connections = new WeakMap<object, Connection>()

const queries = ["run", "get", "all", "iterate"]

/**
 * Wraps a method to track its connection. Calls outside nodes count too, so that the test's own connections are known.
 */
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
    connection.beforeCall(node, name === "exec" || name === "prepare" ? String(args[0]) : "")
    connection.depth++
    try {
      const result = original.apply(this, args)
      if (name === "prepare") connections.set(result, connection)
      if (name === "createTagStore") for (const query of queries) follow(result, query, () => connection)
      if (name === "iterate" && connection.owner) connection.iterators.add(result)
      return result
    } finally {
      connection.depth--
    }
  })
}

/** Wraps `close()`. node:sqlite refuses a second one, which must not fail a test that cleans up after its nodes. */
function followClose(prototype: object): void {
  const original: Database["close"] = Reflect.get(prototype, "close")
  Reflect.set(prototype, "close", function (this: object): unknown {
    const connection = isOwnCall ? undefined : connections.get(this)
    if (connection === undefined) return original.call(this)
    const result = connection.isClosedBySimulation ? attempt(() => original.call(this)) : original.call(this)
    connection.setOwner(undefined)
    // After `open()`, the same object is a new connection.
    connections.delete(this)
    return result
  })
}

export function followDatabases({ Database, Statement, fileOf }: Driver): void {
  followClose(Database.prototype)
  for (const name of ["exec", "prepare", "createTagStore", "applyChangeset"])
    follow(Database.prototype, name, (self, node) => {
      const database = self as Database
      const file = connections.has(self) ? undefined : attempt(() => fileOf(database))
      if (file !== undefined) connections.set(self, new Connection(database, file, node))
      return connections.get(self)
    })
  for (const name of queries)
    follow(Statement.prototype, name, (self, node) => {
      // The statement was prepared before the first run.
      if (node && !connections.has(self)) warnOfSharing(node, "")
      return connections.get(self)
    })
}
