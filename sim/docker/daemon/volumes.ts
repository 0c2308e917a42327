import type { Duplex } from "node:stream"
import { buffer, text } from "node:stream/consumers"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import type { Answer } from "../../../core/errors.ts"
import { folder } from "../../../core/files/entry.ts"
import type { Instant } from "../../../core/instant.ts"
import { archiveError } from "../../../core/tar/tar.ts"
import type { CopyStreams, DaemonVolumes } from "../../../nodes/daemon/copier/streams.ts"
import type { Reply } from "../engine/engine-request.ts"
import { inspectCopy, packCopies } from "../engine/volumes/export-copies.ts"
import { plainVolume } from "../engine/volumes/mounts.ts"
import { type Parcel, type Receipt, SimulatedVolumes } from "../engine/volumes/volume-host.ts"
import { filesOfArchive } from "../files/unpacked.ts"
import { changesOf, merged } from "./engine-file.ts"
import { Files } from "./engine-record.ts"
import type { SimulatedRunner } from "./runner.ts"

/** A parcel as it travels between two daemons. Its volume and move are in the stream's header. */
const Sent = Schema.Struct({
  root: Schema.Struct({ mode: Schema.Number, uid: Schema.Number, gid: Schema.Number, time: Schema.Number }),
  files: Files,
  labels: Schema.Record(Schema.String, Schema.String),
  isLast: Schema.Boolean,
})

const decodeParcel = Schema.decodeUnknownSync(Schema.fromJsonString(Sent))
const decodeReceipt = Schema.decodeUnknownSync(
  Schema.fromJsonString(Schema.Struct({ error: Schema.optionalKey(Schema.String) })),
)

/** Reads a stream to its end without closing it. */
const readAll = (stream: Duplex): Promise<string> => text(stream.iterator({ destroyOnReturn: false }))

const orThrow = <A>(answer: Answer<A>): A => Result.getOrThrowWith(answer, ({ message }) => new Error(message))

/** The volumes of a daemon's simulated engine. Incoming copies are kept in memory. */
export function daemonVolumes(
  runner: Pick<SimulatedRunner, "engine" | "request">,
  streams: CopyStreams,
  now: () => Instant,
  onWritten: () => void,
): DaemonVolumes & Pick<SimulatedVolumes, "removed"> {
  const { engine } = runner
  const send = async (stream: Duplex, { files, labels, isLast }: Parcel): Promise<Receipt> => {
    const sent: typeof Sent.Type = { root: files, files: changesOf(folder(), files), labels, isLast }
    return decodeReceipt(await readAll(stream.end(JSON.stringify(sent))))
  }
  const volumes = new SimulatedVolumes({
    engine: () => engine,
    now,
    after: (delay_ms, then) => void setTimeout(then, delay_ms).unref(),
    incoming: new Map(),
    onWritten,
    deliver: (to, parcel, done) =>
      void streams
        .open(to, parcel)
        .then((stream) => send(stream, parcel))
        .then(done, () => done({ error: "the connection to the target broke" })),
  })
  return {
    archives: {
      inspect: async (names) => names.map((name) => inspectCopy(engine, name, now())),
      async export({ copies }, sink) {
        for (const part of orThrow(packCopies(engine, copies))) {
          if (part instanceof Uint8Array) await sink.write(part)
          else sink.begin(part)
        }
      },
      async install(copies) {
        const reply = orThrow(
          await new Promise<Answer<Reply>>((done) => runner.request({ op: "install-copies", copies }, done)),
        )
        onWritten()
        return reply.op === "install-copies" ? reply.asides : []
      },
      async stage(volume, content) {
        const archive = await buffer(content)
        const error = archiveError(archive)
        if (error !== undefined) throw new Error(error)
        engine.putVolume(plainVolume(volume, now()), filesOfArchive(archive))
        onWritten()
      },
    },
    removed: (name) => volumes.removed(name),
    execute: (command, emit) => {
      if (command.op === "receive") streams.invite(command.from)
      volumes.execute(command, emit)
    },
    take: (from, { name, id }, stream) => {
      const answer = async (): Promise<void> => {
        const { root, files, labels, isLast } = decodeParcel(await readAll(stream))
        const parcel = { name: String(name), id: String(id), files: merged(files, folder(root)), labels, isLast }
        stream.end(JSON.stringify(volumes.take(from, parcel)))
      }
      stream.on("error", () => undefined)
      answer().catch(() => stream.destroy())
    },
  }
}
