/** The kinds of problems, in the order in which they are listed: each can be the cause of those after it. */
export const problemKinds = [
  "quorum",
  "disk",
  "node",
  "volume",
  "network",
  "placement",
  "task",
  "dependency",
  "check",
  "release",
  "assertion",
] as const

/** One thing that is wrong with a cluster. Its texts are for people, and can quote what a container has printed. */
export interface Problem {
  /** An ID that stays the same for as long as the problem lasts. */
  readonly ID: string
  readonly Kind: (typeof problemKinds)[number]
  /** How serious the problem is. Warnings are listed after all failures. */
  readonly Level: "failure" | "warning"
  readonly Subject: Subject
  /** What is wrong, as a sentence that names the subject. */
  readonly Cause: string
  /** The facts that support the cause, the most telling first. */
  readonly Evidence: ReadonlyArray<string>
  /** The names of the services that are affected by the problem. */
  readonly Services: ReadonlyArray<string>
  /**
   * The containers of `Services` were left running by a daemon or an engine that is down, so they may still respond.
   */
  readonly MayStillServe?: true
  /** The IDs of further nodes that are involved. */
  readonly Nodes?: ReadonlyArray<string>
  /** The program, host and port of a health check that has failed. */
  readonly HealthCheck?: string
  /** The ID of a task whose log may say more, and can be shown. */
  readonly CrashedTask?: string
  /**
   * The line of `CrashedTask`'s log that says why the task has ended, without passwords. Managers keep no logs, so a
   * client adds it.
   */
  readonly LastLine?: string
  /** The last line of `CrashedTask`'s log, if it is not `LastLine`. */
  readonly FinalLine?: string
  /** The name of a job that a rollback has skipped, and whose output may be the cause. */
  readonly SkippedJob?: string
  /**
   * Running tasks whose logs may say why a check fails, or why something hangs. Those that the others depend on come
   * first.
   */
  readonly Witnesses?: ReadonlyArray<Witness>
  /**
   * Further lines of logs, each with its source: those around `LastLine`, or what is new in the logs of `Witnesses`. A
   * client adds these, like `LastLine`.
   */
  readonly LoggedErrors?: ReadonlyArray<string>
  /** The published TCP port that a simulation cannot open on the user's machine. */
  readonly ClosedPort?: number
  /**
   * What to do, as sentences that each name one action. `Repair` carries out the first. Each further sentence begins
   * with "Then" if it is a later step, and with "Or", "Otherwise", "If" or "To" if it is an alternative.
   */
  readonly Advice: string
  readonly Repair?: Repair
  /** A command that gives up data. It is never shown without `Loses`, or before the advice. */
  readonly LastResort?: { readonly Command: string; readonly Loses: string }
}

export interface Witness {
  readonly Service: string
  readonly Task: string
  /** When the check last passed, or the task was created. Earlier lines only show what is usual. In RFC 3339. */
  readonly Since: string
}

export interface Subject {
  readonly Kind: "cluster" | "node" | "service" | "stack" | "volume"
  readonly ID: string
  readonly Name: string
}

export interface Repair {
  /** The command, for a POSIX shell. */
  readonly Command: string
  /** What `Command` does, in a form for programs. */
  readonly Action: RepairAction
}

/**
 * A repair in a form for programs. `Node` is a host name, or an ID if two nodes have that name. Only simulated hosts
 * can be started and reconnected.
 */
export type RepairAction =
  | { readonly Type: "activate-node" | "remove-node"; readonly Node: string }
  | { readonly Type: "label-node"; readonly Node: string; readonly Labels: Readonly<Record<string, string>> }
  | { readonly Type: "restart-service"; readonly Service: string }
  | { readonly Type: "roll-back-service"; readonly Service: string; readonly Revision: number }
  | { readonly Type: "roll-back-stack"; readonly Stack: string; readonly Release: number }
  | { readonly Type: "use-volume"; readonly Volume: string; readonly Node: string }
  | { readonly Type: "start-hosts"; readonly Hosts: ReadonlyArray<string> }
  | { readonly Type: "start-engine"; readonly Host: string }
  | { readonly Type: "reconnect-hosts" }

const describeLastLine = (line: string): string => `in its log: ${line}`

/** What a client has read from logs. */
export type Quotes = Pick<Problem, "LastLine" | "FinalLine" | "LoggedErrors">

export const quotedLines = ({ LastLine, FinalLine, LoggedErrors = [] }: Quotes): ReadonlyArray<string> => [
  ...(LastLine === undefined ? [] : [describeLastLine(LastLine)]),
  ...LoggedErrors,
  ...(FinalLine === undefined ? [] : [`its last line: ${FinalLine}`]),
]

export const describeHealthCheck = (command: string): string => `its health check: ${command}`

/** What is quoted from a service itself: its health check, and then lines of logs. */
export const quotationsOf = (problem: Problem): ReadonlyArray<string> => [
  ...(problem.HealthCheck === undefined ? [] : [describeHealthCheck(problem.HealthCheck)]),
  ...quotedLines(problem),
]

export const evidenceOf = (problem: Problem): ReadonlyArray<string> => [...quotationsOf(problem), ...problem.Evidence]

export const describeLastResort = ({ Loses, Command }: NonNullable<Problem["LastResort"]>): string =>
  `last resort, which loses ${Loses}: ${Command}`

/** A line of advice without its indentation. */
export interface Step {
  readonly label: "fix" | "run" | "or" | "then"
  readonly text: string
}

/** A problem's advice with one action for each line. The command follows the action that it carries out. */
export function stepsOf({ Advice, Repair }: Pick<Problem, "Advice" | "Repair">): ReadonlyArray<Step> {
  const [first = "", ...others] = Advice.split(/\. (?=(?:Then|Or|Otherwise|If|To),? )/)
  const stepOf = (sentence: string): Step => ({
    label: sentence.startsWith("Then") ? "then" : "or",
    text: sentence.replace(/^(?:Then|Or|Otherwise),? /, "").replace(/^(?:If|To) /, (word) => word.toLowerCase()),
  })
  const command: ReadonlyArray<Step> = Repair ? [{ label: "run", text: Repair.Command }] : []
  return [{ label: "fix", text: first }, ...command, ...others.map(stepOf)]
}

export const adviceLines = (remedy: Pick<Problem, "Advice" | "Repair">): ReadonlyArray<string> =>
  stepsOf(remedy).map(({ label, text }) => `${label}: ${text}`)

export const remediesOf = (problem: Problem): ReadonlyArray<string> => [
  ...adviceLines(problem),
  ...(problem.LastResort ? [describeLastResort(problem.LastResort)] : []),
]

/** A problem's evidence and remedies, as lines. */
export const detailsOf = (problem: Problem): ReadonlyArray<string> => [...evidenceOf(problem), ...remediesOf(problem)]

export const problemLines = (problem: Problem): ReadonlyArray<string> => [
  problem.Cause,
  ...detailsOf(problem).map((line) => `  ${line}`),
]

/** Whether a problem is the warning about replicas with data that share a node, which `rebalance` would move apart. */
export const isCrowding = ({ Kind, ID }: Problem): boolean => Kind === "placement" && ID.endsWith(" crowded")
