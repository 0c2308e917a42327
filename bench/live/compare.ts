// Drydock beside a real Swarm: npm run bench -- live [--rounds 3 --only create]. Both make a cluster of three managers
// and one worker of the same four engines (dockerd, each in a network namespace of its own), one after the other in
// each round; what is compared is the median of the rounds. "The engine alone": the same containers, without a cluster.
// With --before OTHER/dist/cli/main.js, another release takes turns too.

import { onFourEngines } from "../daemons/beside-docker.ts"
import { row } from "../daemons/measure.ts"
import { ratio, summary } from "../samples.ts"
import { engineAlone, measureAll } from "./compare/measures.ts"
import { drydock, type Host, type Subject, swarm } from "./compare/subject.ts"
import { readOptions } from "./options.ts"

const options = readOptions(process.argv.slice(2), { rounds: 3, only: "", before: "" })
type Measured = Subject["name"] | "engine" | "before"
const figures = new Map<string, { readonly [M in Measured]: Array<number> }>()
const subjects = new Map<Measured, (hosts: ReadonlyArray<Host>) => Promise<Subject>>([
  ["Swarm", swarm],
  ["Drydock", drydock],
])
if (options.before) subjects.set("before", (hosts) => drydock(hosts, options.before))

async function play(hosts: ReadonlyArray<Host>): Promise<void> {
  for (let round = 1; round <= options.rounds; round++) {
    for (const [name, start] of subjects) {
      const subject = await start(hosts)
      try {
        await measureAll(subject, hosts, options.only, (what, value) => note(round, name, what, value))
      } finally {
        await subject.end()
      }
    }
    await engineAlone(hosts, options.only, (what, value) => note(round, "engine", what, value))
  }
}

function note(round: number, name: Measured, what: string, value: number): void {
  console.log(`round ${round}  ${name.padEnd(8)} ${what}: ${Math.round(value)}`)
  const found = figures.get(what) ?? { Swarm: [], Drydock: [], engine: [], before: [] }
  figures.set(what, found)
  found[name].push(value)
}

await onFourEngines(play)
row("ms", "Swarm", "Drydock", "ratio", "the engine alone", ...(options.before ? ["before", "its ratio"] : []))
for (const [what, { Swarm, Drydock, engine, before }] of figures) {
  const alone = engine.length === 0 ? "" : summary(engine)
  const earlier = options.before ? [summary(before), ratio(before, Swarm)] : []
  row(what, summary(Swarm), summary(Drydock), ratio(Drydock, Swarm), alone, ...earlier)
}
process.exit()
