// An operator who trusts Drydock: they read its output as text, and follow the first advice that they are able to.

import { sentence } from "../../../nodes/protocol/history.ts"
import { problemLines } from "../../../nodes/protocol/problem.ts"
import { problemsOf } from "../../../sim/cluster/problems.ts"
import { runCommand } from "./commands.ts"
import { labelled, type Scene } from "./scene.ts"

export type View = "why" | "screen"

/** The lines that `drydock why SERVICE` prints, or that the screen has about that service. */
export function linesAbout({ cluster }: Scene, view: View, service: string): ReadonlyArray<string> {
  if (view === "why") {
    const { Statements } = cluster.request({ op: "why", name: service })
    return Statements.map((statement) => `${"  ".repeat(statement.Depth)}${sentence(statement)}`)
  }
  const problems = problemsOf(cluster.world, cluster.world.bestStore())
  return problems.filter(({ Services }) => Services.includes(service)).flatMap(problemLines)
}

export const isAdvice = (line: string): boolean => /^ {2}(?:fix:|run:|or:|then:|last resort,) /.test(line)

/** A line of advice, and how the operator follows it. */
export interface Step {
  readonly line: string
  /** Whether the advice says that a further step follows. */
  readonly hasSequel: boolean
  readonly follow: () => unknown
}

/** What the operator makes of advice without a command. Undefined if that cannot be done, as for a host that is gone. */
type Reading = (scene: Scene, subject: string) => (() => unknown) | undefined

const repairHost: Reading = ({ cluster }, name) => {
  const host = cluster.world.host(name)
  return host && (() => (host.running ? cluster.startEngine(name) : cluster.start(name)))
}

const correctFile: Reading = (scene) => () => scene.deployShop()

/** Lets the services with data run on a worker that is up, or on the one that the advice names. */
const provideNode: Reading = ({ cluster }, named) => {
  const name = named || labelled.find((host) => cluster.world.host(host)?.running)
  if (name === undefined || cluster.world.host(name) === undefined) return undefined
  return () => {
    cluster.labelNode(name, { disk: "ssd" })
    cluster.activate(name)
  }
}

const readings: ReadonlyArray<readonly [RegExp, Reading]> = [
  [/check that (\w+) is on/, repairHost],
  [/(?:restart Docker|the daemon and Docker run) on (\w+)/, repairHost],
  [/correct the command|on one network|lower deploy\.resources\.reservations/, correctFile],
  [
    /scale it up/,
    ({ cluster }) =>
      () =>
        cluster.scale("shop_db", 1),
  ],
  [/label a node|provide an active node|let its constraints allow (\w+)/, provideNode],
  [/make (\w+) active/, provideNode],
  [/^ {2}fix: wait /, () => () => {}],
]

/** The command of a line: in quotes, or after a colon at its end. */
export const commandIn = (line: string): string | undefined =>
  /'(drydock [^']+)'/.exec(line)?.[1] ?? /: (drydock .+)$/.exec(line)?.[1]

/** The first advice about a service that the operator can follow. */
export function firstStep(scene: Scene, service: string, lines: ReadonlyArray<string>): Step | undefined {
  for (const [at, line] of lines.entries()) {
    // A "run:" line is the command for the line above it.
    if (!isAdvice(line) || line.startsWith("  then:") || lines[at + 1]?.startsWith("  run:")) continue
    const command = commandIn(line)
    const other = /^drydock why (\S+)$/.exec(command ?? "")?.[1]?.replace("SERVICE", service)
    if (other) return firstStep(scene, other, linesAbout(scene, "why", other))

    const follow = command === undefined ? readingOf(scene, line) : commandStep(scene, command)
    if (follow) return { line, follow, hasSequel: lines[at + 1]?.startsWith("  then:") ?? false }
  }
  return undefined
}

function commandStep(scene: Scene, command: string): Step["follow"] | undefined {
  if (command.includes("drydock restore") && scene.backups.size === 0) return undefined
  return () => runCommand(scene, command)
}

function readingOf(scene: Scene, line: string): Step["follow"] | undefined {
  for (const [pattern, reading] of readings) {
    const match = pattern.exec(line)
    if (match) return reading(scene, match[1] ?? "")
  }
  return undefined
}
