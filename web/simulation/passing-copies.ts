import { parseDocument } from "yaml"
import { Cluster } from "../../sim/cluster/cluster.ts"
import type { Simulation } from "../../sim/cluster/simulation.ts"
import type { DeployedFiles, Run } from "../../sim/session/run.ts"
import { writeOwnFile } from "../platform/files.ts"
import { docker, unattended } from "../shell/docker.ts"
import { asRehearsal, asReplayingTest, asTest, bare, lastDeploy, type Played, sayingsOf } from "./as-test.ts"
import { outcomeOf, runningTasks } from "./outcome.ts"
import type { PageCluster } from "./page-cluster.ts"

// What is copied must pass as it is, in an empty folder. So it is tried before it is handed out.

/** The text for the clipboard, and what the user is told about it. */
export interface Copy {
  readonly copy: string
  readonly notice: string
}

/** A test with a call for each command, if that comes to the same end as the page did; otherwise one that repeats each input. */
export function passingTest(run: Run, cluster: PageCluster): Copy {
  const played = { ...run.options, acts: run.acts ?? [], end: cluster.scene() }
  const outcome = outcomeOf(cluster.simulation)
  const copy = endsAlike(played, cluster.simulation) ? asTest(played, outcome) : asReplayingTest(run, outcome)
  return { copy, notice: "Copied, with your files and secrets: a test for drydock/sim" }
}

function endsAlike(played: Played, shown: Simulation): boolean {
  const { seed, managers, workers, strict, end } = played
  const readFile = (): never => {
    throw new Error("the test will not have this file")
  }
  try {
    const cluster = new Cluster({ seed, managers, workers, strict })
    for (const { call } of sayingsOf(played)) {
      if (call === undefined) return false
      const [method, ...args] = call
      const tried = method === "deploy" ? args.with(-1, { ...Object(args.at(-1)), readFile }) : args
      Reflect.apply(cluster[method] as () => void, cluster, tried)
    }
    return end.services.length > 0 && stateOf(cluster) === stateOf(shown)
  } catch {
    return false
  }
}

/** A cluster's outcome and what its tasks were started with. A command that was interrupted may have changed that, and is no act. */
function stateOf(cluster: Simulation): string {
  const starts = runningTasks(cluster).map(({ Spec }) => {
    const { Command = [], Args = [], Env = [] } = Spec.ContainerSpec ?? {}
    return JSON.stringify([Command, Args, Env])
  })
  return JSON.stringify([outcomeOf(cluster), starts.sort()])
}

/** Apart from the user's files, which the copy will not have beside it. */
const trialFile = "/tmp/copy/rehearsal.yml"
const corrections_max = 20

/** A stack file with the run as its test. What a rehearsal cannot do, or finds otherwise, is left as a comment. Throws why there is none. */
export async function passingRehearsal({ options, acts = [] }: Run, cluster: PageCluster): Promise<Copy> {
  const end = cluster.scene()
  if (end.services.length === 0)
    throw new Error("A rehearsal needs services and a working manager: copy this run as a test")
  const managers = options.managers || end.managers.length
  const workers = options.managers ? options.workers : end.hosts.filter(({ kind }) => kind === "worker").length
  // In a rehearsal, nodes are named after their roles.
  const names = new Map(
    options.managers
      ? []
      : end.hosts.map(({ name }, i) => [name, i < managers ? `manager${i + 1}` : `worker${i + 1 - managers}`]),
  )
  const renamed = acts.map((act) => ({ ...act, line: act.line.replace(/\S+$/, (word) => names.get(word) ?? word) }))
  const services = [...new Map(end.services.map((service) => [bare(service.name), service])).values()]
  const written = asRehearsal({
    seed: options.seed,
    managers,
    workers,
    acts: renamed,
    end: { ...end, services },
  })
  const settings = withLostNodes(written, cluster.simulation, names)
  // The deployed file may need others, and a link has none. Then images and replicas have to do.
  for (const text of new Set([await asOneFile(lastDeploy(acts)?.deployed, cluster), ""])) {
    const stack = stackWith(text, services)
    const passing = stack && (await corrected(`${stack}\nx-rehearsal:\n${settings.replace(/^(?=.)/gm, "  ")}`, cluster))
    if (passing) return withNotice(passing)
  }
  throw new Error("A rehearsal cannot repeat this run: copy it as a test")
}

/**
 * Names a crashed node after the replica that waits for it, such as a database with its data there. A rehearsal may place
 * that replica on another node.
 */
function withLostNodes(settings: string, cluster: Simulation, names: ReadonlyMap<string, string>): string {
  const store = cluster.world.bestStore()
  const slotOf = ({ ServiceID, Slot }: { readonly ServiceID: string; readonly Slot?: number }): string =>
    `${bare(store?.get("services", ServiceID)?.Spec.Name)}.${Slot}`
  const running = new Set(runningTasks(cluster).map(slotOf))
  const lost = new Map<string, string>()
  for (const task of store?.all("tasks") ?? []) {
    const host = cluster.world.host(task.NodeID ?? "")
    const isWanted = task.Slot !== undefined && task.DesiredState !== "remove" && store?.get("services", task.ServiceID)
    if (host?.running === false && isWanted && !running.has(slotOf(task)))
      lost.set(names.get(host.name) ?? host.name, slotOf(task))
  }
  // Only the last fault of a node is the one that lasts.
  return settings.replace(/(?<=- (?:crash|stop): )([\w.-]+)$(?!.*: \1$)/gms, (host) =>
    lost.has(host) ? `node of ${lost.get(host)}` : host,
  )
}

/** A rehearsal without an expectation would pass whatever happens. An empty one makes `drydock rehearse` refuse it. */
function withNotice(file: string): Copy {
  const expectation = /\n +- expect: (.*)\n*$/.exec(file)?.[1]
  if (expectation !== undefined) {
    const caveat = expectation.includes("# in the page") ? ". It ends differently than this run: see its comments" : ""
    return { copy: file, notice: `Copied: your stack, with a test for drydock rehearse on Drydock${caveat}` }
  }
  const missing = [
    "# This test asserts nothing: a rehearsal cannot confirm how the run has ended in the page.",
    "# It fails until you write what to expect.",
    "- expect: {}",
  ]
  return {
    copy: `${file}${missing.map((line) => `      ${line}\n`).join("")}`,
    notice: "Copied, but this rehearsal asserts nothing: it fails until you write what to expect",
  }
}

/** The text of a deploy. Several files are merged, and variables replaced. Empty if it is not known. */
async function asOneFile(deployed: DeployedFiles | undefined, cluster: PageCluster): Promise<string> {
  const { texts = [], env = {} } = deployed ?? {}
  if (texts.length <= 1 && Object.keys(env).length === 0) return texts[0] ?? ""

  const flags = texts.flatMap((text, at) => {
    writeOwnFile(`${trialFile}.${at}`, text)
    return ["-c", `${trialFile}.${at}`]
  })
  let merged = ""
  const streams = unattended((text) => {
    merged += text
  })
  const exitCode = await docker(cluster, ["stack", "config", ...flags], { ...streams, env, err: () => {} })
  return exitCode === 0 ? merged : ""
}

/** A stack file with the images that run, and with the services that were made in other ways. Undefined: the text is none. */
function stackWith(text: string, services: Played["end"]["services"]): string | undefined {
  const untagged = (image: unknown): string => String(image).replace(/(:latest)?(@.*)?$/, "")
  try {
    const stack = parseDocument(text, { merge: true })
    const written = Object(stack.toJS()?.services)
    for (const { name, image, desired } of services) {
      const path = ["services", bare(name)]
      if (!stack.hasIn(path)) stack.setIn(path, { image, deploy: { replicas: desired } })
      else if (untagged(written[bare(name)]?.image) !== untagged(image)) stack.setIn([...path, "image"], image)
    }
    stack.delete("x-rehearsal")
    return stack.toString()
  } catch {
    return undefined
  }
}

async function corrected(file: string, cluster: PageCluster): Promise<string | undefined> {
  const lines = file.split("\n")
  for (let corrections = 0; corrections < corrections_max; corrections++) {
    let report = ""
    const streams = unattended((text) => {
      report += text
    })
    writeOwnFile(trialFile, lines.join("\n"))
    if ((await docker(cluster, ["rehearse", trialFile], streams)) === 0) return lines.join("\n")
    const at = Number(/rehearsal\.yml:(\d+):/.exec(report)?.[1]) - 1
    const line = lines[at]
    if (line === undefined || at < lines.indexOf("x-rehearsal:") || !/^ +- /.test(line)) return undefined
    const [, service, expected, actual] = /expected (\S+): (\d+\/\d+).*\s+but was (\d+\/\d+)/.exec(report) ?? []
    lines[at] = actual
      ? `${line.replace(` ${service}: ${expected}`, ` ${service}: ${actual}`)} # in the page, ${service} had ${expected}`
      : line.replace("- ", "# left out: ")
  }
  return undefined
}
