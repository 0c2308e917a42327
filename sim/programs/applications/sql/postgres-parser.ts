// PostgreSQL's own parser, from libpg-query. Only its WebAssembly module is used: the package's entry point loads it asynchronously.
import { wasmModule } from "../../runtimes/assets.ts"
import { type CFunction, wasm } from "../../runtimes/wasm/coroutine.ts"

export interface ParseError {
  readonly message: string
  /** In bytes. */
  readonly offset: number
}

/** The module's names are minified. After an upgrade, look them up at the end of the package's libpg-query.js. */
type Exports = Record<"A" | "C" | "E" | "F" | "G" | "P" | "Q" | "R", CFunction> & {
  readonly z: { readonly buffer: ArrayBuffer }
  readonly D: { get(index: number): CFunction }
}
const importNames = { invoke: "abcdefghivwxy", longjmp: "m", others: "jklnopqrstu" }

const longjmp = new Error("longjmp")

/** The parser takes UTF-8 as a string of bytes. It throws if it runs out of stack or memory, and must not be used after that. */
export function createPostgresParser(): (sql: string) => ParseError | undefined {
  const imports: Record<string, CFunction> = {}
  for (const name of importNames.invoke) imports[name] = invoke
  for (const name of importNames.longjmp + importNames.others)
    imports[name] = () => {
      throw name === importNames.longjmp ? longjmp : new wasm.RuntimeError("the parser has given up")
    }

  const exports = new wasm.Instance(wasmModule("postgres-parser"), { a: imports }).exports as Exports
  const { z: memory, A: initialise, C: malloc, D: functions, E: free, F: parse, G: freeResult } = exports
  const { P: setThrew, Q: restoreStack, R: saveStack } = exports
  const heap = Buffer.from(memory.buffer)
  initialise()

  /** PostgreSQL reports errors by longjmp, which Emscripten passes through JavaScript. */
  function invoke(index: number, ...args: Array<number>): number {
    const stack = saveStack()
    try {
      return functions.get(index)(...args)
    } catch (error) {
      if (error !== longjmp) throw error
      restoreStack(stack)
      return setThrew(1, 0)
    }
  }

  /** Reads a PgQueryError. */
  function readError(address: number, sql: string): ParseError {
    const start = heap.readUInt32LE(address)
    const message = heap.toString("latin1", start, heap.indexOf(0, start))
    return { message, offset: byteOffset(sql, heap.readInt32LE(address + 16) - 1) }
  }

  return (sql) => {
    const text = malloc(sql.length + 1)
    heap.write(`${sql}\0`, text, "latin1")
    const result = parse(text)
    const address = heap.readUInt32LE(result + 8)
    const error = address === 0 ? undefined : readError(address, sql)
    freeResult(result)
    free(text)
    return error
  }
}

function byteOffset(bytes: string, characters: number): number {
  let offset = 0
  for (let count = 0; count < characters; count++) {
    offset++
    while ((bytes.charCodeAt(offset) & 0xc0) === 0x80) offset++
  }
  return offset
}
