import type { Found, Playable } from "../../cli/cli.ts"
import { requestOf } from "../../client/connection/request.ts"
import type { SimulatedPast } from "../../nodes/api/backend.ts"
import type { Act, Run } from "../../sim/session/run.ts"
import type { Question } from "../dashboard/effects.ts"
import type { Judge } from "../lessons/judge.ts"
import type { Goal } from "../lessons/lesson.ts"
import type { Draft } from "../link/draft.ts"
import { type Files, ownFiles, writeOwnFile } from "../platform/files.ts"
import { loadRest } from "../platform/later.ts"
import { deployedFiles } from "../shell/deployed-files.ts"
import type { Shell } from "../shell/shell.ts"
import { type ClockSettings, tick_ms } from "./clock.ts"
import { type Fidelity, PageCluster } from "./page-cluster.ts"
import type { Copy } from "./passing-copies.ts"
import type { RemoteCluster } from "./remote-cluster.ts"
import { type Scene, sceneOf } from "./scene.ts"
import { type SceneChange, SceneChanges } from "./scene-changes.ts"

/** What the page is told without asking. */
export interface Notices {
  readonly scene: SceneChange
  readonly output: string
  /** Whether a program reads what is typed. */
  readonly reading: boolean
  /** By a rehearsal. */
  readonly found: ReadonlyArray<Found>
  readonly files: Files
  /** A script that gives a new shell the variables, functions and directory of the user's. */
  readonly profile: string
  /** Why no manager of a real cluster has answered yet. */
  readonly outage: string
  /** A request waits until `answer` is called with this ID. */
  readonly question: Question & { readonly id: number }
  /** What was done to the user's own cluster since the last such notice, and all commands so far. */
  readonly done: { readonly entries: Run["entries"]; readonly acts: ReadonlyArray<Act> }
}

export type Notify = <K extends keyof Notices>(kind: K, notice: Notices[K]) => void

/** A cluster, and the command line that goes to it. */
interface Seat {
  readonly cluster: PageCluster | RemoteCluster
  readonly acts: Act[]
  shell?: Promise<Shell>
  /** What is played on it: something that a rehearsal has found. */
  readonly played?: Found
}

/** What was found is often a matter of half a minute. */
const playedSpeed = 5
/** So long before something happens it begins to be shown. */
const before_ms = 7_000

/** While more hosts than this change at once, only one in so many ticks is shown. */
const busyHosts_min = 8
const busyTicks = 3

const wordsOf = ({ record: _, ...found }: Playable): Found => found

/** All that the page can ask for: a cluster, a shell and files. It runs in a worker; `start` or `connect` comes first. */
export class Workbench {
  readonly #notify: Notify
  /** The user's own cluster, and on top of it what is played. */
  readonly #seats: Seat[] = []
  #found: ReadonlyArray<Playable> = []
  readonly #changes = new SceneChanges()
  readonly #questions = new Map<number, (isYes: boolean) => void>()
  #questionCount = 0
  #isBusy = false
  #loadingJudge: Promise<Judge> | undefined
  #judge: Judge | undefined
  #profile = ""
  #toldDone = { entries: 0, acts: 0 }
  #timer: ReturnType<typeof setInterval> | undefined

  constructor(notify: Notify) {
    this.#notify = notify
  }

  async start(run: Run, clock: ClockSettings = {}): Promise<Fidelity> {
    // What was done may need any of it.
    if (run.entries.length > 0) await loadRest()
    const cluster = await PageCluster.open(run, clock)
    this.#seats.push({ cluster, acts: [...(run.acts ?? [])] })
    let ticks = 0
    this.#timer = setInterval(() => {
      this.#simulated.clock.tick()
      // Many hosts at work are a flicker that nobody reads, and that would take all of each frame.
      if (++ticks % busyTicks === 0 || !this.#isBusy) this.#show()
    }, tick_ms)
    this.#show()
    return cluster.fidelity
  }

  /** To the cluster behind this page's server. */
  async connect(token: string): Promise<void> {
    const [{ RemoteCluster }, { poll_ms }] = await Promise.all([
      import("./remote-cluster.ts"),
      import("./remote-stage.ts"),
    ])
    const cluster = await RemoteCluster.connect(
      token,
      (question) => this.#ask(question),
      (why) => this.#notify("outage", why),
    )
    this.#seats.push({ cluster, acts: [] })
    const poll = async () => {
      this.#show(
        await cluster.refresh().then(
          () => undefined,
          ({ message }: Error) => message,
        ),
      )
      this.#timer = setTimeout(poll, poll_ms)
    }
    await poll()
  }

  answer(id: number, isYes: boolean): void {
    this.#questions.get(id)?.(isYes)
    this.#questions.delete(id)
  }

  #ask(question: Question): Promise<boolean> {
    const id = ++this.#questionCount
    this.#notify("question", { ...question, id })
    return new Promise((resolve) => this.#questions.set(id, resolve))
  }

  stop(): void {
    clearInterval(this.#timer)
    for (const { cluster } of this.#seats) if (cluster instanceof PageCluster) cluster.suspend()
  }

  write(files: Files): void {
    for (const [name, text] of Object.entries(files)) writeOwnFile(name, text)
  }

  /** Sets the script that each new shell runs first. */
  setProfile(profile: string): void {
    this.#profile = profile
  }

  /** From now on, scenes say whether this goal of a lesson is reached. */
  async setGoal(goal: Goal): Promise<void> {
    const { cluster } = this.#seats[0] ?? {}
    if (!(cluster instanceof PageCluster)) return
    this.#loadingJudge ??= import("../lessons/judge.ts").then(({ Judge }) => new Judge(cluster.simulation.world))
    this.#judge = cluster.observer = await this.#loadingJudge
    this.#judge.begin(goal)
    this.#show()
  }

  /** Runs a line of the terminal; its exit code. */
  async enter(line: string, columns: number): Promise<number> {
    const [shell] = await Promise.all([this.#shell(), this.#loadingJudge])
    const exitCode = await shell.enter(line, columns, (text) => this.#notify("output", text))
    this.#profile = shell.profile
    this.#notify("profile", this.#profile)
    this.#notify("files", ownFiles())
    this.#show()
    return exitCode
  }

  /** Whether the example still runs, and has to be removed before the editor's file can take its place. */
  async isExampleInTheWay(example: string): Promise<boolean> {
    const { environment } = await this.#shell()
    const { isExampleInTheWay } = await import("./example-in-the-way.ts")
    return isExampleInTheWay(this.#seat.acts, example, environment)
  }

  /** The same for the line that deploys the page's example, which needs neither a shell nor what containers run. */
  async deploy(line: string): Promise<number> {
    const { cluster, acts } = this.#seat
    const { docker, unattended } = await import("../shell/docker.ts")
    const args = line.split(" ").slice(1)
    const streams = unattended((text) => this.#notify("output", text))
    const deployed = deployedFiles(args, streams)
    acts.push({ at: cluster.now, line, ...(deployed && { deployed }) })
    return docker(cluster, args, streams)
  }

  /** Loads what the first typed line would have to wait for. */
  async prepare(): Promise<void> {
    await this.#shell()
  }

  /** Keys for what runs in the terminal. */
  async type(keys: string): Promise<void> {
    ;(await this.#seat.shell)?.type(keys)
  }

  async complete(line: string): Promise<ReadonlyArray<string>> {
    return (await this.#shell()).complete(line)
  }

  async setClock(settings: ClockSettings): Promise<void> {
    const { cluster } = this.#seat
    if (cluster instanceof PageCluster) cluster.clock.set(settings)
    else await this.#request("POST", "/drydock/time", { Paused: settings.isPaused, Speed: settings.speed })
  }

  async step(span: number | "message"): Promise<void> {
    const { cluster } = this.#seat
    if (cluster instanceof PageCluster) cluster.clock.step(span)
    else await this.#request("POST", "/drydock/time", { Paused: true, Step: span === "message" ? "event" : span })
  }

  /** The cluster as it was. */
  async past(at: number): Promise<Scene | undefined> {
    const { Status } = (await this.#request("GET", `/drydock/sim/history?at=${at}`)) as Partial<SimulatedPast>
    return Status && sceneOf(Status)
  }

  /** A link to the run so far. It has the user's own text only if `includesValues`. */
  async link(includesValues = false): Promise<Draft> {
    const { environment } = await this.#shell()
    return (await import("../link/draft.ts")).draftOf(this.#run, includesValues, environment)
  }

  /** The run of a recording, as it is. Throws why a text is no recording. */
  async readRecording(text: string): Promise<Run> {
    return (await import("./recordings.ts")).runOf(text)
  }

  async recording(): Promise<string> {
    return (await import("./recordings.ts")).recordingOf(this.#run)
  }

  /** The run as a test or a rehearsal that was tried here. */
  async copy(kind: "passingTest" | "passingRehearsal"): Promise<Copy> {
    await loadRest()
    const copies = await import("./passing-copies.ts")
    return copies[kind](this.#run, this.#simulated)
  }

  /** Plays what the last rehearsal has found, on a cluster of its own; without an index, goes back to the user's. */
  async play(index = -1): Promise<void> {
    const finding = this.#found[index]
    const run = finding && (await import("./recordings.ts")).runFromMark(await finding.record(), before_ms)
    ;(await this.#seat.shell)?.interrupt()
    if (this.#seat.cluster instanceof PageCluster) this.#seat.cluster.suspend()
    this.#seats.length = 1
    if (run) this.#seats.push({ cluster: new PageCluster(run, playedSpeed), acts: [], played: wordsOf(finding) })
    else if (this.#seat.cluster instanceof PageCluster) this.#seat.cluster.resume()
    this.#show()
  }

  get #seat(): Seat {
    const seat = this.#seats.at(-1)
    if (seat === undefined) throw new Error("there is no cluster yet")
    return seat
  }

  get #simulated(): PageCluster {
    const { cluster } = this.#seat
    if (cluster instanceof PageCluster) return cluster
    throw new Error("this cluster is not simulated in the page")
  }

  get #run(): Run {
    const { run } = this.#simulated
    return { ...run, entries: [...run.entries], acts: [...this.#seat.acts] }
  }

  #shell(): Promise<Shell> {
    const seat = this.#seat
    const onReading = (isOn: boolean) => this.#notify("reading", isOn)
    const onFound = (found: ReadonlyArray<Playable>) => {
      this.#found = found
      this.#notify("found", found.map(wordsOf))
    }
    seat.shell ??= loadRest()
      .then(() => import("../shell/shell.ts"))
      .then(async ({ Shell }) => {
        const shell = new Shell(seat.cluster, { onReading, onFound, onAct: (act) => seat.acts.push(act) })
        await shell.restore(this.#profile)
        return shell
      })
    return seat.shell
  }

  #show(failure?: string): void {
    const { cluster, played, acts } = this.#seat
    const trouble = cluster instanceof PageCluster ? cluster.trouble : failure
    const scene = cluster.scene()
    const verdict = played ? undefined : this.#judge?.verdict(scene)
    const change = this.#changes.next({ ...scene, speed: scene.speed, played, trouble, verdict })
    if (change) this.#notify("scene", change)
    this.#isBusy = (change?.hosts?.filter((host) => typeof host !== "string").length ?? 0) > busyHosts_min
    if (played || !(cluster instanceof PageCluster)) return
    const entries = cluster.entries.slice(this.#toldDone.entries)
    if (entries.length > 0 || acts.length > this.#toldDone.acts) this.#notify("done", { entries, acts })
    this.#toldDone = { entries: cluster.entries.length, acts: acts.length }
  }

  async #request(method: "GET" | "POST", path: string, body?: unknown): Promise<unknown> {
    const handler = await this.#seat.cluster.handler("")
    return (await handler?.(requestOf(method, path, body)))?.json()
  }
}
