import { drydockVersion } from "../../core/version.ts"
import type { Cluster } from "../../sim/cluster/cluster.ts"
import type { Act, Run } from "../../sim/session/run.ts"
import { assertionsOf, type Outcome } from "./outcome.ts"
import type { Scene } from "./scene.ts"

/** The run's cluster, what was done to it, and what was so in the end. */
export interface Played {
  readonly seed: string
  readonly strict?: boolean | undefined
  readonly managers: number
  readonly workers: number
  readonly acts: ReadonlyArray<Act>
  readonly end: Scene
}

/** A call of a method of drydock/sim's cluster. */
export type Call = readonly [method: keyof Cluster, ...args: ReadonlyArray<unknown>]

/** How an act is said in a test of drydock/sim, and in a file of rehearsal tests. Undefined: there are no words for it. */
interface Saying {
  readonly call?: Call
  readonly rehearsal?: string
}

/*
 * The run may be a stranger's, from a link: all of its texts are quoted, or stand in comments of one line.
 */
const quoted = (text = ""): string => JSON.stringify(text)
const comment = (text: string): string => text.replace(/[\p{Cc}\u2028\u2029]+/gu, " ").trim()

/** As YAML has it: without quotes where it can be nothing but this text. */
const scalar = (text = ""): string =>
  /^[A-Za-z_][\w./-]*$/.test(text) && !/^(true|false|yes|no|on|off|null|y|n)$/i.test(text) ? text : quoted(text)
/** A service's name within its stack. */
export const bare = (service = ""): string => service.replace(/^[^_]+_/, "")

const onMachine = (verb: string, method: Call[0], name = ""): Saying => ({
  call: [method, name],
  rehearsal: `${verb}: ${scalar(name)}`,
})

const deploys = /^docker stack (?:deploy|up) .* ([^\s-]\S*)$/

/** Matches the options of a deploy that a call can express, or that do not change what is deployed. */
const saidFlags = /^(-[cdq]|--(compose-file|detach|quiet|prune|rotate))$/

const sayings: ReadonlyArray<readonly [form: RegExp, say: (...words: ReadonlyArray<string>) => Saying]> = [
  [/^docker machine (crash|stop|start) (\S+)$/, (verb = "", name) => onMachine(verb, verb as Call[0], name)],
  [/^docker machine cut (\S+)$/, (name) => ({ call: ["isolate", name], rehearsal: `isolate: [${scalar(name)}]` })],
  [/^docker machine cut (\S+) (\S+)$/, (a, b) => ({ call: ["cut", a, b] })],
  [/^docker machine heal$/, () => ({ call: ["heal"], rehearsal: "heal: true" })],
  [/^docker node update --availability[ =]active (\S+)$/, (name) => onMachine("activate", "activate", name)],
  [
    /^docker node update --availability[ =](drain|pause) (\S+)$/,
    (verb = "", name) => onMachine(verb, verb as Call[0], name),
  ],
  [/^docker node (promote|demote) (\S+)$/, (verb, name) => ({ call: [verb as Call[0], name] })],
  [/^docker service rm (\S+)$/, (name) => ({ call: ["removeService", name] })],
  [/^docker stack rm (\S+)$/, (name) => ({ call: ["removeStack", name] })],
  [
    /^docker service scale (?:--detach |-d )?(\S+)=(\d+)$/,
    (service, count) => ({
      call: ["scale", service, Number(count)],
      rehearsal: `scale: { ${scalar(bare(service))}: ${Number(count)} }`,
    }),
  ],
]

/** In the page, both names are one program. */
const normal = (line: string): string => line.trim().replace(/^drydock /, "docker ")

function sayingOf({ line, deployed }: Act): Saying {
  const stack = deploys.exec(normal(line))?.[1]
  if (stack && deployed) {
    const flags = line.match(/(?<= )-[\w-]+/g) ?? []
    if (!flags.every((flag) => saidFlags.test(flag))) return {}
    const files = deployed.texts.map((text) => ({ text }))
    const options = {
      ...(line.includes(" --prune ") && { prune: true }),
      ...(line.includes(" --rotate ") && { rotate: true }),
      ...(Object.keys(deployed.env).length > 0 && { env: deployed.env }),
    }
    return { call: ["deploy", files.length === 1 ? files[0] : files, stack, options] }
  }
  for (const [form, say] of sayings) {
    const [found, ...words] = form.exec(normal(line)) ?? []
    if (found !== undefined) return say(...words)
  }
  return {}
}

/** The last deploy of a stack. */
export const lastDeploy = (acts: ReadonlyArray<Act>): Act | undefined =>
  acts.findLast(({ line }) => deploys.test(normal(line)) && !asks.test(line))

/** What only asks is no part of a test. */
const asks =
  /^(docker|drydock)( -H \S+)?( \w+)? (ls|ps|inspect|logs|info|version|explain|why|history|rehearse|services|stats|top|images|--help)\b|^(ls|cat|help|clear|export)\b|^(docker|drydock) (stack|node) .* --dry-run( |$)/

/** What was done, and the waits between. */
export function* sayingsOf({ acts, end }: Played): Generator<Saying & { readonly line: string }> {
  const wait = (span_s: number) => ({ call: ["run", span_s * 1_000] as const, rehearsal: `wait: ${span_s}s`, line: "" })
  let last = acts[0]?.at ?? end.now
  // A rehearsal starts with one version of the stack.
  const rehearsed = lastDeploy(acts)
  for (const act of acts.filter(({ line }) => !asks.test(line))) {
    const { at, line } = act
    if (at - last >= 500) yield wait(Math.round((at - last) / 1_000))
    yield { ...sayingOf(act), ...(act === rehearsed && { rehearsal: "" }), line }
    last = at
  }
  yield wait(Math.max(1, Math.round((end.now - last) / 1_000)))
}

function testFile(options: object, lines: ReadonlyArray<string>, outcome: Outcome): string {
  const imports = [
    ["assert", "node:assert/strict"],
    ["test", "node:test"],
    ["{ Cluster }", "drydock/sim"],
  ]
  return `// Written by drydock ${drydockVersion}.
${imports.map(([name, from]) => `import ${name} from "${from}"\n`).join("")}
test("the run of the page", () => {
  const cluster = new Cluster(${JSON.stringify(options)})
${[...lines, ...assertionsOf(outcome)].map((line) => `  ${line}`).join("\n")}
})
`
}

/** A test for `node --test`, with a call for each command. */
export function asTest(played: Played, outcome: Outcome): string {
  const { seed, managers, workers, strict } = played
  const code = ([method, ...args]: Call) =>
    `cluster.${method}(${args.map((argument) => JSON.stringify(argument)).join(", ")})`
  const lines = Array.from(sayingsOf(played), ({ call, line }) => (call ? code(call) : `// ${comment(line)}`))
  return testFile({ seed, managers, workers, ...(strict === false && { strict }) }, lines, outcome)
}

/** The same for any run: it repeats each input after the same event. */
export function asReplayingTest({ options, entries, acts = [], end: last }: Run, outcome: Outcome): string {
  const reach = ({ event, at }: { readonly event: number; readonly at: number }) =>
    `reach(${event}, ${at - options.start})`
  // A run from a link says only whose token or key it was.
  const code = (input: object) =>
    JSON.stringify(input)
      .replace(/(?<="token":)"SWMTKN-(worker|manager)"/, 'cluster.token("$1")')
      .replace(/(?<="key":)"SWMKEY"/, "unlockKey")
  const unlocks = entries.some(({ input }) => input.type === "unlock" && input.key === "SWMKEY")
  const timed = [
    ...acts.map(({ at, line }) => ({ at, text: `// ${comment(line)}` })),
    ...entries.map((entry) => ({ at: entry.at, text: `${reach(entry)}.apply(${code(entry.input)})` })),
  ].sort((a, b) => a.at - b.at)
  const lines = [
    ...(unlocks ? ["let unlockKey"] : []),
    "function reach(event, elapsed_ms) {",
    "  const { queue, start } = cluster.world",
    "  while (queue.processed < event && queue.runNext());",
    "  queue.waitUntil(start + elapsed_ms)",
    ...(unlocks
      ? ['  for (const swarm of cluster.world.bestStore()?.all("clusters") ?? []) unlockKey = swarm.UnlockKey']
      : []),
    "  return cluster",
    "}",
    ...timed.map(({ text }) => text),
    ...(last ? [reach(last)] : []),
  ]
  return testFile({ ...options, cold: true }, lines, outcome)
}

/** The settings for `drydock rehearse`, without the stack. */
export function asRehearsal(played: Played): string {
  const { managers, workers, end } = played
  const steps = [...sayingsOf(played)].flatMap(({ rehearsal, line }) =>
    rehearsal === undefined ? `# left out: ${comment(line)}` : rehearsal === "" ? [] : `- ${rehearsal}`,
  )
  const expected = end.services.map(
    ({ name, done, desired }) => `${scalar(bare(name))}: ${Number(done)}/${Number(desired)}`,
  )
  return `# Written by drydock ${drydockVersion}.
cluster: { as: drydock, managers: ${Number(managers)}, workers: ${Number(workers)} }
tests:
  the run of the page:
${[...steps, `- expect: { ${expected.join(", ")} }`].map((line) => `    ${line}`).join("\n")}
`
}
