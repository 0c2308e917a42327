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

/** A test with a call for each command, if that comes to the same end as the page did; otherwise one that repeats each input. */
export function passingTest(run: Run, cluster: PageCluster): string {
  const played = { ...run.options, acts: run.acts ?? [], end: cluster.scene() }
  const outcome = outcomeOf(cluster.simulation)
  return endsAlike(played, cluster.simulation) ? asTest(played, outcome) : asReplayingTest(run, outcome)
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
export async function passingRehearsal({ options, acts = [] }: Run, cluster: PageCluster): Promise<string> {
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
  const settings = asRehearsal({
    seed: options.seed,
    managers,
    workers,
    acts: renamed,
    end: { ...end, services },
  })
  // The deployed file may need others, and a link has none. Then images and replicas have to do.
  for (const text of new Set([await asOneFile(lastDeploy(acts)?.deployed, cluster), ""])) {
    const stack = stackWith(text, services)
    const passing = stack && (await corrected(`${stack}\nx-rehearsal:\n${settings.replace(/^(?=.)/gm, "  ")}`, cluster))
    if (passing) return passing
  }
  throw new Error("A rehearsal cannot repeat this run: copy it as a test")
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
