import { readFileSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import { afterAll, expect, it } from "vitest"
import {
  beginStep,
  clusterOf,
  goalOf,
  isDone,
  type Lesson,
  leaveStep,
  type Progress,
  readLesson,
} from "../../../web/lessons/lesson.ts"
import { tick_ms } from "../../../web/simulation/clock.ts"
import { hang_ms, until } from "../../support/eventually.ts"
import { hasAllSeeds } from "../../support/runs.ts"
import { buildWorkbench, type Visit } from "../workbench.ts"
import { answers, reload } from "./answers.ts"
import { blindAnswers } from "./blind-answers.ts"

const { visit, reopen, remove } = await buildWorkbench()
afterAll(remove)

/** A line that has run for so many of the page's ticks, and so much virtual time, gets a ctrl-C. */
const line_max = { ticks: 100, span_ms: 90_000 }
/** The virtual seconds that the cluster gets to react to an answer. */
const reaction_s = 60

/** What a reload keeps of a learner. */
interface Saved {
  readonly kept: ReturnType<Visit["kept"]>
  readonly progress: Progress
}

/** Somebody at one step of a lesson. */
class Learner {
  readonly #lesson: Lesson
  readonly #page: Visit
  readonly #progress: Progress
  #isBusy = false

  private constructor(lesson: Lesson, page: Visit, progress: Progress) {
    this.#lesson = lesson
    this.#page = page
    this.#progress = progress
  }

  static async open(lesson: Lesson, { kept, progress }: Saved): Promise<Learner> {
    const page = await reopen(kept, lesson.steps[progress.at]?.holdsTime)
    await page.workbench.setGoal(goalOf(lesson, progress))
    return new Learner(lesson, page, progress)
  }

  get isDone(): boolean {
    return isDone(this.#lesson, this.#page.scene(), this.#progress)
  }

  get #isHeld(): boolean {
    return this.#page.scene().speed === 0
  }

  /** Ends the line before, if it still runs, and waits for this one. Returns what it has printed. */
  async type(line: string): Promise<string> {
    const { enter, scene, printed } = this.#page
    await this.interrupt()
    // The terminal's own sleep takes real time.
    const pause_s = Number(/^sleep (\d+)$/.exec(line)?.[1] ?? 0)
    const end = scene().now + (pause_s * 1_000 || line_max.span_ms)
    if (pause_s > 0) return until(() => scene().now >= end).then(() => `$ ${line}\n`)
    this.#isBusy = true
    void enter(line.replace(/\bsleep [\d.]+(?=; *done)/g, "sleep 0.1")).then(() => {
      this.#isBusy = false
    })
    for (let ticks = 0; this.#isBusy && (ticks < line_max.ticks || (!this.#isHeld && scene().now < end)); ticks++)
      await sleep(tick_ms)
    return `$ ${line}\n${printed()}`
  }

  async interrupt(): Promise<void> {
    // A container's first process may ignore ctrl-C, but not the keys that detach it.
    if (this.#isBusy) await this.#page.workbench.type("\x03\x10\x11")
    await until(() => !this.#isBusy)
  }

  /** Lets the cluster react, until the step is done. While the clock is held, `heldTicks` limits the wait instead. */
  async wait(heldTicks: number): Promise<void> {
    const { workbench, scene } = this.#page
    const [end, isHeld] = [scene().now + reaction_s * 1_000, this.#isHeld]
    for (let ticks = 0; !this.isDone && (isHeld ? ticks < heldTicks : scene().now < end); ticks++) {
      if (!isHeld) await workbench.step(ticks < 2 ? 3_000 : 15_000)
      await sleep(tick_ms)
    }
  }

  /** Presses Next. As in the page, a step that holds the clock first lets the entries under way arrive. */
  async next(): Promise<Saved> {
    const at = this.#progress.at + 1
    if (this.#lesson.steps[at]?.holdsTime) {
      await this.#page.workbench.setClock({ isHeld: true })
      await until(() => this.#isHeld)
    }
    return this.save(at)
  }

  save(at = this.#progress.at): Saved {
    const scene = this.#page.scene()
    return { kept: this.#page.kept(), progress: beginStep(at, scene, leaveStep(this.#lesson, scene, this.#progress)) }
  }
}

const beginnings = new Map<string, Saved>()

/** A lesson at the beginning of a step, after the commands of all earlier steps. */
async function beginningOf(lesson: Lesson, at: number): Promise<Saved> {
  const key = `${lesson.name} ${at}`
  const saved = beginnings.get(key) ?? (await (at === 0 ? firstStep(lesson) : afterStep(lesson, at - 1)))
  beginnings.set(key, saved)
  return saved
}

async function firstStep(lesson: Lesson): Promise<Saved> {
  const example = { "docker-stack.yml": readFileSync("examples/voting-app.yml", "utf8") }
  const { enter, scene, kept } = await visit(clusterOf(lesson), { ...example, ...lesson.files })
  await enter(lesson.machines ? "docker version" : "docker stack deploy -d -c docker-stack.yml shop")
  await until(() => scene().services.every(({ level }) => level === "good"))
  return { kept: kept(), progress: beginStep(0, scene()) }
}

async function afterStep(lesson: Lesson, at: number): Promise<Saved> {
  const learner = await Learner.open(lesson, await beginningOf(lesson, at))
  for (const line of lesson.steps[at]?.commands ?? []) await learner.type(line)
  await until(() => learner.isDone)
  return learner.next()
}

const tried = [...answers, ...blindAnswers.filter((_, at) => hasAllSeeds || at % 10 === 0)]

it.each(tried.map(([name, step, verdict, ...lines]) => [name, step, verdict, lines] as const))(
  "in %s %i, this answer is %s: %j",
  async (name, step, verdict, lines) => {
    const lesson = readLesson(name, readFileSync(`web/lessons/texts/${name}.md`, "utf8"))
    let learner = await Learner.open(lesson, await beginningOf(lesson, step - 1))
    const transcript: Array<string> = []
    for (const line of lines) {
      if (line === reload) learner = await Learner.open(lesson, learner.save())
      else transcript.push(await learner.type(line))
    }
    // A command in the background may take any real time to reach the cluster.
    await learner.wait(verdict === "right" ? hang_ms / tick_ms : 10)
    const judged = learner.isDone ? "right" : "wrong"
    await learner.interrupt()
    expect(judged, transcript.join("\n")).toBe(verdict)
  },
)
