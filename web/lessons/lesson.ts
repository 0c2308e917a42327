import { leaderOf } from "../cluster/narration.ts"
import type { Files } from "../platform/files.ts"
import type { Scene, Tally } from "../simulation/scene.ts"

/** A lesson on simulated hosts, as a file of `texts/` has it. */
export interface Lesson {
  readonly name: string
  readonly title: string
  /** Hosts that belong to no swarm yet. Undefined: a swarm that runs the example. */
  readonly machines?: number
  /** There from the beginning. */
  readonly files: Files
  readonly steps: ReadonlyArray<LessonStep>
}

export interface LessonStep {
  readonly title: string
  /** Above the stage. Undefined: the sentence about what Raft is doing. */
  readonly headline: string | undefined
  readonly text: ReadonlyArray<string>
  /** For the terminal. */
  readonly commands: ReadonlyArray<string>
  /** When the step is done, in sentences that `checks.ts` knows. */
  readonly until: string
  /** For what is over before anybody could type it. */
  readonly holdsTime: boolean
  readonly showsFiles: boolean
  /** What its commands cause is seen on the stage, and not in the terminal. */
  readonly showsStage: boolean
}

/** Where a learner is in a lesson. */
export interface Progress {
  readonly at: number
  /** By the index of each step that was begun. */
  readonly attempts?: Readonly<Record<number, Attempt>>
  /** A link has asked for this later step. The page does those before it by itself. */
  readonly goal?: number | undefined
}

interface Attempt {
  /** Who led, or believed so, when the step first began. */
  readonly formerLeader?: string | undefined
  /** What had happened when the learner left the step or the page. */
  readonly tally?: Tally | undefined
  /** The step was done when the learner left it. It stays so, whatever later steps do to the cluster. */
  readonly isFinished?: boolean
}

/** What the cluster is judged by in a step. */
export interface Goal extends Pick<Attempt, "formerLeader" | "tally">, Pick<LessonStep, "until"> {
  readonly at: number
}

export const clusterOf = (lesson?: Lesson): { readonly managers: number; readonly workers: number } =>
  lesson?.machines ? { managers: 0, workers: lesson.machines } : { managers: 3, workers: 3 }

/** Reads a lesson, as README.md describes it. Throws if a step has no goal. */
export function readLesson(name: string, file: string): Lesson {
  const [head = "", ...parts] = file.replace(/^\uFEFF|\r/g, "").split(/^## /m)
  const machines = /^Machines: (\d+)$/m.exec(head)?.[1]
  return {
    name,
    title: /^# (.*)$/m.exec(head)?.[1] ?? "",
    ...(machines && { machines: Number(machines) }),
    files: Object.fromEntries(Array.from(head.matchAll(/^```(\S+)\n(.*?)^```$/gms), ([, path, text]) => [path, text])),
    steps: parts.map(readStep),
  }
}

function readStep(part: string): LessonStep {
  const [title = "", ...lines] = part.split("\n")
  const until = /^Until: (.*)$/m.exec(part)?.[1]
  if (until === undefined) throw new Error(`"${title}" does not say when it is done`)
  const text = lines
    .filter((line) => !/^(Until: |Headline: |Time: |Files: |Stage: | {4})/.test(line))
    .join("\n")
    .split(/\n{2,}/)
    .map((paragraph) => paragraph.replaceAll("\n", " ").trim())
    .filter((paragraph) => paragraph !== "")
  const commands = lines.filter((line) => /^ {4}\S/.test(line)).map((line) => line.trim())
  return {
    title,
    headline: /^Headline: (.*)$/m.exec(part)?.[1],
    text,
    commands,
    until,
    holdsTime: lines.includes("Time: held"),
    showsFiles: lines.includes("Files: shown"),
    showsStage: lines.includes("Stage: shown"),
  }
}

/** Notes how far the current step has come, before the learner leaves it or the page. */
export function leaveStep(lesson: Lesson, scene: Scene, progress: Progress): Progress {
  const { at, attempts } = progress
  const tally = scene.verdict?.at === at ? scene.verdict.tally : attempts?.[at]?.tally
  const attempt = { ...attempts?.[at], tally, isFinished: isDone(lesson, scene, progress) }
  return { ...progress, attempts: { ...attempts, [at]: attempt } }
}

/** Goes to a step. One that was begun before goes on where it was left. */
export const beginStep = (at: number, { managers }: Scene, { attempts }: Progress = { at }): Progress => ({
  at,
  attempts: { [at]: { formerLeader: leaderOf(managers)?.name }, ...attempts },
})

/** Leaves the current step for another. */
export const goToStep = (lesson: Lesson, scene: Scene, progress: Progress, at: number): Progress =>
  beginStep(at, scene, leaveStep(lesson, scene, progress))

/** Whether the clock is held: in such a step, and while the learner looks back from one that is finished. */
export function holdsTime({ steps }: Lesson, { at, attempts = {} }: Progress): boolean {
  const isWaiting = (later: number): boolean =>
    attempts[later]?.isFinished === true &&
    steps.every((step, next) => next <= later || step.holdsTime || !attempts[next])
  return steps.some((step, i) => step.holdsTime && (i === at || (i > at && isWaiting(i))))
}

/** Whether the learner has typed or clicked a command, which the page has not run by itself to reach a link's step. */
export function hasWorked(
  { steps }: Lesson,
  history: ReadonlyArray<string> = [],
  { goal = 0 }: Progress = { at: 0 },
): boolean {
  const automatic = steps.slice(0, goal).flatMap(({ commands }) => commands)
  return history.some((line) => !automatic.includes(line))
}

/** The goal of the current step. One with commands is not done by a state that the learner has found there. */
export function goalOf({ steps }: Lesson, { at, attempts }: Progress): Goal {
  const { until = "", commands = [] } = steps[at] ?? {}
  const { formerLeader, tally } = attempts?.[at] ?? {}
  return { at, until: commands.length > 0 ? `${until}, and the cluster has had a request` : until, formerLeader, tally }
}

/** Where a learner is whose link names this step or a later one. */
export const progressTo = (at: number, before: Progress = { at: 0 }): Progress =>
  at > before.at ? { ...before, goal: at } : before

/**
 * Whether a visit goes on at the step that a link names. Commands need the cluster that the lesson has made for them, so for any
 * step but the current one, or the next after a finished one, the page starts again.
 */
export function goesOnAt(at: number | undefined, before: Progress = { at: 0 }): boolean {
  const { attempts = {}, goal = 0 } = before
  const isNext = at === before.at + 1 && attempts[before.at]?.isFinished === true && attempts[at] === undefined
  return goal <= before.at && (at === undefined || at === before.at || isNext)
}

/** Whether what a step asks for is so now. A step without commands watches what the one before has caused. */
export function isDone({ steps }: Lesson, { verdict }: Scene, { at, attempts = {} }: Progress): boolean {
  const hasCause = steps[at]?.commands.length !== 0 || attempts[at - 1]?.isFinished === true
  return attempts[at]?.isFinished === true || (hasCause && verdict?.at === at && verdict.isReached)
}
