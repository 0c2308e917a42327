import { setTimeout as pause } from "node:timers/promises"
import { CliError } from "../../client/errors.ts"
import type { Millis } from "../../core/instant.ts"
import type { TlsOptions } from "../../nodes/engine/client/client.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { notMeasuredYet } from "../../nodes/protocol/usage.ts"
import { jsonText } from "../history/format.ts"
import { ansiLines } from "./ansi.ts"
import type { HistorySnapshot } from "./app/history.ts"
import { render } from "./app/render.ts"
import { listResources } from "./app/resources.ts"
import { opening, type State } from "./app/state.ts"
import { isResourceView, type View } from "./app/views.ts"
import { clusterViewOf } from "./cluster-view.ts"
import { type Connection, connectScreen } from "./connection.ts"
import { fetchPast } from "./fetch.ts"
import { unicodeGlyphs } from "./glyphs.ts"
import { page } from "./lines.ts"
import type { WatchIo } from "./options.ts"
import { picture } from "./picture.ts"
import { pageOptions, startScreen } from "./screen.ts"
import { svg } from "./svg.ts"
import { offset } from "./title.ts"
import { withoutPasswords } from "./without-passwords.ts"

/** Options of `watch`. `interval_ms` is the polling interval. SVG and JSON are printed once. */
export interface WatchArgs {
  readonly host: string
  readonly others?: ReadonlyArray<string>
  readonly tls?: TlsOptions | undefined
  readonly once: boolean
  readonly format: "text" | "svg" | "json"
  readonly isReadOnly?: boolean
  /** The view that the screen opens with. If the cluster is drawn only once, this view replaces the overview. */
  readonly view: View | undefined
  readonly interval_ms: Millis
  /** A recording to show, in place of a cluster. */
  readonly replay?: string | undefined
  /** The moment to show, in milliseconds since the simulation began. */
  readonly at_ms?: Millis | undefined
}

export const defaultInterval_ms = 500

/** Shows the cluster at `host`, once or until the user quits. Returns the exit code. */
export async function run(args: WatchArgs, io: WatchIo): Promise<number> {
  const cluster = connectScreen(args)
  try {
    if (args.replay === undefined) await watchCluster(cluster, args, io)
    else await watchRecording(args.replay, args, io)
    return 0
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    io.stderr.write(`${error.message}\n`)
    return error.exitCode
  } finally {
    cluster.managers.close()
  }
}

async function watchCluster(cluster: Connection, args: WatchArgs, io: WatchIo): Promise<void> {
  if (args.once || args.format !== "text") {
    io.stdout.write(still(await loadPicture(cluster, args), args, io))
    return
  }
  const hint = [`watching ${args.host}${args.isReadOnly ? ", read-only" : ""}`, "? help  : command  q quit"]
  // The cluster is shown at once, settled or not.
  const showing = await startScreen(
    {
      status: () => cluster.status(),
      hint,
      isReadOnly: args.isReadOnly === true,
      readHistory: (ask) => fetchPast(cluster.engine, ask),
      engine: { client: () => cluster.engine, remote: true },
      ...(args.view && { view: args.view }),
      interval_ms: args.interval_ms,
      timeout_ms: 0,
    },
    io,
  )
  await showing.done
}

const firstMeasurement_ms = 1_000

/** The cluster now, or as it was. */
async function loadPicture(cluster: Connection, { host, at_ms, view }: WatchArgs): Promise<PictureSource> {
  let status = await cluster.status()
  if (
    view === "cluster" &&
    Object.values(status.usage ?? {}).some(({ Unknown }) => Unknown === notMeasuredYet.Unknown)
  ) {
    // Nodes are measured only once somebody has asked.
    await pause(firstMeasurement_ms)
    status = await cluster.status()
  }
  const { engine } = cluster
  if (at_ms === undefined && view !== undefined && isResourceView(view)) {
    return { status, listings: { [view]: { resources: await listResources(engine, view) } } }
  }
  if (at_ms === undefined) return { status }
  const { simulation } = status
  if (simulation?.event === undefined) throw new CliError(`--at: ${host} is not a simulated cluster with a history`)
  return { status, snapshot: await fetchPast(engine, { at: simulation.started + at_ms }) }
}

async function watchRecording(path: string, args: WatchArgs, io: WatchIo): Promise<void> {
  const { replayFile } = await import("./replay.ts")
  const { started, end, readHistory, warning } = await replayFile(path)
  const { at_ms } = args
  if (at_ms !== undefined && started + at_ms > end.at) {
    throw new CliError(`--at: the recording is only ${offset(end.at - started)} long`)
  }
  if (args.once || args.format !== "text") {
    if (warning !== undefined) io.stderr.write(`${warning}\n`)
    const snapshot = at_ms === undefined ? end : await readHistory({ at: started + at_ms })
    io.stdout.write(still({ status: end.status, snapshot }, args, io))
    return
  }
  if (!io.isTTY) throw new CliError("replaying a recording requires a terminal: use --once to print one moment")
  const snapshot = await readHistory({ at: started + (at_ms ?? 0) })
  const showing = await startScreen(
    {
      status: () => end.status,
      hint: [...(warning === undefined ? [] : [warning]), "space plays and pauses"],
      readHistory,
      replay: { snapshot, playing: at_ms === undefined },
      ...(args.view && { view: args.view }),
      interval_ms: 0,
    },
    io,
  )
  await showing.done
}

/** The screen size with which a view is drawn as a picture. */
const pictureSize = { columns: 120, rows: 34 }

/** The source of a picture: the present, or an earlier moment. */
interface PictureSource {
  readonly status: ClusterStatus
  readonly snapshot?: HistorySnapshot
  readonly listings?: State["listings"]
}

function still(
  { status: now, snapshot, listings = {} }: PictureSource,
  { format, view }: WatchArgs,
  io: WatchIo,
): string {
  const options = pageOptions(io)
  const status = snapshot?.status ?? now
  if (format === "json")
    return jsonText({ health: clusterViewOf(status, unicodeGlyphs).health, ...withoutPasswords(status) })
  if (view) {
    const unicode = format === "svg" || options.unicode
    const replay = snapshot && { replay: { snapshot, playing: false } }
    const drawn = render({ ...opening({ size: pictureSize, unicode, status: now, view, ...replay }), listings })
    if (format === "svg") return svg(drawn, "drydock watch")
    return ansiLines(drawn, options.depth)
      .map((line) => `${line}\n`)
      .join("")
  }
  if (format === "text") return page(status, options)
  const size = { columns: options.columns, rows: 100 }
  return svg(picture(status, size, { unicode: true, events_max: 8 }), "drydock watch")
}
