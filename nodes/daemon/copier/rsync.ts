import { Duplex, type Readable, type Writable } from "node:stream"
import { disconnected, reporting } from "../../../core/unexpected.ts"
import { large_bytes } from "./blocks.ts"
import { type Channel, write } from "./channel.ts"
import { PermanentError } from "./permanent-error.ts"
import { type Exit, jailed } from "./programs.ts"

/** The options of rsync. Both ends compute their own, so the target takes no option from the source. */
const optionsFor = (isLast: boolean): ReadonlyArray<string> => [
  "-rlptgoHAX",
  "--specials",
  "--sparse",
  "--numeric-ids",
  "--delete-before",
  // Compare times to the nanosecond.
  "--modify-window=-1",
  // Before the last pass, the target keeps large files in a folder of their own, so rsync must skip them.
  ...(isLast ? [] : [`--max-size=${large_bytes - 1}`]),
]

/**
 * The remote shell that rsync runs in place of ssh. It writes the server's command line to descriptor 3, and then
 * connects rsync to that descriptor.
 */
const remoteShell = `sh -c 'echo "$*" >&3; exec 4<&0; cat <&4 >&3 & cat <&3' shell`

/** rsync's exit codes for files that changed or vanished while it read them. */
const partial = 23
const vanished = 24
const attempts_max = 3

/** Reports an error of a pipe unless rsync has exited, in which case its exit code explains it. */
const unlessExited = reporting("the pipe to rsync has failed", ...disconnected)

/**
 * Brings the target's small files, folders and metadata in line with the source. `onSent` is called with the size of
 * each piece that is sent.
 */
export async function sendWithRsync(
  channel: Channel,
  folder: string,
  isLast: boolean,
  onSent: (bytes: number) => void,
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const exits = await runClient(channel, folder, isLast, onSent)
    const failed = exits.filter(({ code }) => code !== 0 && (isLast || code !== vanished))
    if (failed.length === 0) return
    if (!isLast && attempt < attempts_max && failed.every(({ code }) => code === partial)) continue
    // The target's message comes first, because if its disk is full, the source may only know that the connection
    // closed.
    const said = exits.map((exit) => exit.said).find((text) => text !== "")
    const reason = said?.split("\n")[0] ?? `rsync exited with code ${failed[0]?.code}`
    // Nothing writes during the last pass, so a file that fails then will fail again.
    throw isLast && failed.some(({ code }) => code === partial) ? new PermanentError(reason) : new Error(reason)
  }
}

/** Runs the source's rsync. Returns how the target's rsync has exited, and how this one has. */
async function runClient(
  channel: Channel,
  folder: string,
  isLast: boolean,
  onSent: (bytes: number) => void,
): Promise<ReadonlyArray<Exit>> {
  const args = [...optionsFor(isLast), "--blocking-io", "--rsh", remoteShell, "/volume/", "target:/volume/"]
  const { child, exit } = jailed("rsync", "ro", folder, args, ["ignore", "ignore", "pipe", "pipe"])
  try {
    const socket = child.stdio[3]
    const abilities = socket instanceof Duplex ? /e\d*\.[a-zA-Z]*(?= )/.exec(await readLine(socket))?.[0] : undefined
    if (!(socket instanceof Duplex) || abilities === undefined)
      throw new Error((await exit).said || "rsync did not start")
    await channel.send({ type: "rsync", abilities })
    await relay(channel, socket, socket, onSent)
    return [await channel.receive("exit"), await exit]
  } finally {
    child.kill("SIGKILL")
  }
}

/** Runs the target's rsync. Returns once rsync has exited, so that nothing else changes the folder. */
export async function receiveWithRsync(
  channel: Channel,
  folder: string,
  isLast: boolean,
  abilities: string,
): Promise<Exit> {
  const args = ["--server", ...optionsFor(isLast), `-${abilities}`, ".", "/volume/"]
  const { child, exit } = jailed("rsync", "rw", folder, args, "pipe")
  try {
    if (child.stdout && child.stdin) await relay(channel, child.stdout, child.stdin, () => undefined)
    return await exit
  } finally {
    child.kill("SIGKILL")
    await exit
  }
}

/** Passes bytes both ways until both programs have closed their output. */
async function relay(
  channel: Channel,
  output: Readable,
  input: Writable,
  onSent: (bytes: number) => void,
): Promise<void> {
  input.on("error", unlessExited)
  const send = async (): Promise<void> => {
    const chunks = output.iterator({ destroyOnReturn: false })
    for (;;) {
      const { done, value } = (await chunks.next().catch(unlessExited)) ?? { done: true }
      if (done) return channel.send({ type: "rsync-end" })
      await channel.send({ type: "rsync-data" }, value)
      onSent(value.length)
    }
  }
  const receive = async (): Promise<void> => {
    for (;;) {
      const { type, payload } = await channel.receive("rsync-data", "rsync-end")
      if (type === "rsync-end") return void input.end()
      await write(input, payload)
    }
  }
  await Promise.all([send(), receive()])
}

/** Reads one line, and leaves the rest in the stream. The result is empty if the stream ends first. */
function readLine(stream: Readable): Promise<string> {
  return new Promise((resolve) => {
    let line = ""
    const finish = (text: string): void => {
      stream.off("readable", read)
      resolve(text)
    }
    const read = (): void => {
      for (let byte: Buffer | null = stream.read(1); byte !== null; byte = stream.read(1)) {
        if (byte.toString() === "\n") {
          finish(line)
          return
        }
        line += byte.toString()
      }
    }
    stream
      .on("readable", read)
      .once("close", () => finish(""))
      .once("end", () => finish(""))
    stream.on("error", unlessExited)
  })
}
