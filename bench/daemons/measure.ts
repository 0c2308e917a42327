import { readFileSync } from "node:fs"
import { Agent, type RequestOptions, request } from "node:http"

export const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((a, b) => a + b, 0)

export const row = (...cells: ReadonlyArray<string | number>): void =>
  console.log(`| ${cells.map((cell) => (typeof cell === "number" ? Number(cell.toPrecision(3)) : cell)).join(" | ")} |`)

/** Linux counts CPU time in ticks. */
const tick_ms = 10

/** CPU time of a process in milliseconds, with all its threads and the programs that it ran. 0 if it has exited. */
export function cpu_ms(pid: number | undefined): number {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8")
      .replace(/^.*\) /, "")
      .split(" ")
    // Not the sum of the threads' finer counters: dockerd copies files in threads that end.
    return sum(fields.slice(11, 15).map(Number)) * tick_ms
  } catch {
    return 0
  }
}

export interface Memory {
  /** Heaps and stacks. */
  readonly data_mb: number
  /** The resident part of each mapping of a file, which is mostly code. Processes that map the same file share it. */
  readonly files_mb: ReadonlyMap<string, number>
}

export function readMemory(pid: number | string | undefined): Memory {
  const files_mb = new Map<string, number>()
  let data_mb = 0
  for (const mapping of readFileSync(`/proc/${pid}/smaps`, "utf8").split(/^(?=[\da-f]+-)/m)) {
    const field_mb = (name: string): number =>
      Number(new RegExp(`^${name}: +(\\d+)`, "m").exec(mapping)?.[1] ?? 0) / 1024
    const [, mode, offset, device, inode] = mapping.split(/\s+/, 5)
    data_mb += field_mb("Anonymous")
    files_mb.set(`${device} ${inode} ${offset} ${mode}`, field_mb("Rss") - field_mb("Anonymous"))
  }
  return { data_mb, files_mb }
}

/**
 * The PSS that these processes would have on a host of their own: a mapping counts once, with its largest resident size.
 * The kernel's PSS divides code among all processes of this machine, so it depends on what else runs.
 */
export function hostMemory_mb(processes: ReadonlyArray<Memory>): number {
  const shared = new Map<string, number>()
  for (const { files_mb } of processes)
    for (const [mapping, mb] of files_mb) shared.set(mapping, Math.max(mb, shared.get(mapping) ?? 0))
  return sum([...processes.map(({ data_mb }) => data_mb), ...shared.values()])
}

/** The CPU time that these processes use while `act` runs. */
export async function cpuDuring(pids: ReadonlyArray<number | undefined>, act: () => Promise<unknown>): Promise<number> {
  const before = pids.map(cpu_ms)
  await act()
  return sum(pids.map((pid, i) => Math.max(0, cpu_ms(pid) - (before[i] ?? 0))))
}

/** Has so many clients share `count` calls of `act`. */
export async function concurrently(
  clients: number,
  count: number,
  act: (number: number, client: number) => Promise<unknown>,
): Promise<void> {
  let next = 0
  const loop = async (_: unknown, client: number): Promise<void> => {
    while (next < count) await act(next++, client)
  }
  await Promise.all(Array.from({ length: clients }, loop))
}

const agent = new Agent({ keepAlive: true })

export interface Sent {
  readonly method?: "GET" | "POST" | "PUT" | "DELETE"
  /** A buffer is sent as it is, anything else as JSON. */
  readonly body?: unknown
  /** The response is only counted. */
  readonly discard?: boolean
}

interface Received {
  readonly bytes: number
  readonly body: Buffer
}

/** A request to the Engine API on a unix socket. */
export const send = (socketPath: string, path: string, sent?: Sent): Promise<Received> =>
  exchange({ socketPath, path: `/v1.44${path}` }, sent)

/** A request on a connection that is kept open, as clients' libraries do. Rejects unless it succeeds. */
export function exchange(
  target: RequestOptions,
  { body, method = body === undefined ? "GET" : "POST", discard = false }: Sent = {},
): Promise<Received> {
  return new Promise((resolve, reject) => {
    const headers = { "Content-Type": Buffer.isBuffer(body) ? "application/x-tar" : "application/json" }
    const asked = request({ ...target, method, agent, headers }, (response) => {
      const hasFailed = (response.statusCode ?? 0) >= 300
      const chunks: Array<Buffer> = []
      let bytes = 0
      response.on("error", reject)
      response.on("data", (chunk: Buffer) => {
        bytes += chunk.length
        if (!discard || hasFailed) chunks.push(chunk)
      })
      response.on("end", () => {
        const whole = Buffer.concat(chunks)
        if (hasFailed) reject(new Error(`${method} ${target.path}: ${response.statusCode} ${whole}`))
        else resolve({ bytes, body: whole })
      })
    })
    asked.on("error", reject).end(Buffer.isBuffer(body) ? body : JSON.stringify(body))
  })
}
