import { leaderOf } from "../cluster/narration.ts"
import type { Files } from "../platform/files.ts"
import type { Scene } from "../simulation/scene.ts"
import { type Check, checkOf } from "./checks.ts"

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
  /** When the step is done, in words. */
  readonly until: string
  readonly check: Check
  /** For what is over before anybody could type it. */
  readonly holdsTime: boolean
  readonly showsFiles: boolean
}

/** Where a learner is in a lesson. */
export interface Progress {
  readonly at: number
  readonly formerLeader?: string | undefined
  /** Of the commands of this step. Undefined: there were none yet. */
  readonly output?: string
  /** The step before was left undone. */
  readonly hasSkipped?: boolean
  /** A link has asked for this later step. The page does those before it by itself. */
  readonly goal?: number
}

export const clusterOf = (lesson?: Lesson): { readonly managers: number; readonly workers: number } =>
  lesson?.machines ? { managers: 0, workers: lesson.machines } : { managers: 3, workers: 3 }

/** Reads a lesson, as README.md describes it. Throws with the line that it does not understand. */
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
    .filter((line) => !/^(Until: |Headline: |Time: |Files: | {4})/.test(line))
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
    check: checkOf(until),
    holdsTime: lines.includes("Time: held"),
    showsFiles: lines.includes("Files: shown"),
  }
}

export const beginStep = (at: number, { managers }: Scene, hasSkipped = false): Progress => ({
  at,
  formerLeader: leaderOf(managers)?.name,
  hasSkipped,
})

/** Where a learner is whose link names a step. */
export const progressTo = (at: number, before: Progress = { at: 0 }): Progress =>
  at > before.at ? { ...before, goal: at } : at === before.at ? before : { at, hasSkipped: true }

/**
 * Whether a visit goes on at the step that a link names. Commands need the cluster that the lesson has made for them, so the page does
 * steps only from the beginning. A learner may look back at an earlier step, but a slide shows that step's cluster.
 */
export const goesOnAt = (at: number | undefined, before: Progress = { at: 0 }, isSlide = false): boolean =>
  (before.goal ?? 0) <= before.at && (at === undefined || at === before.at || (at < before.at && !isSlide))

const output_max = 50_000

/** Only what goes to the cluster counts: `echo` proves nothing. */
export const afterCommand = (progress: Progress, line: string, output: string): Progress =>
  /(^|[;&|(]|\bdo|\buntil)\s*(sudo +|\w+=\S* +)*(docker|docker-compose|drydock|curl|wget) /m.test(line)
    ? { ...progress, output: `${progress.output ?? ""}${output}`.slice(-output_max) }
    : progress

/** Whether what a step asks for is so now, after the learner has done something. A step without commands watches what the one before has caused. */
export function isDone(
  { commands, check }: LessonStep,
  scene: Scene,
  { formerLeader, output, hasSkipped }: Progress,
): boolean {
  const hasActed = output !== undefined || (commands.length === 0 && !hasSkipped)
  return hasActed && !scene.played && check({ ...scene, formerLeader, output: output ?? "" })
}
