// Builds, then runs chaos: npm run chaos -- [SUITE] [OPTIONS]. The default suite is raft.
import { runBuilt } from "./run-built.mjs"

const args = process.argv.slice(2)
const hasSuite = args.length > 0 && !args[0].startsWith("-")
const file = "testbed/suites/main.js"

runBuilt("npm run chaos -- [SUITE] [OPTIONS]", hasSuite ? args : ["raft", ...args], {
  raft: { file, about: "simulated Raft groups", args: ["raft"] },
  cluster: { file, about: "whole simulated clusters", args: ["cluster"] },
  shipping: { file, about: "uploads and clean-up of shipped images", args: ["shipping"] },
  dependencies: { file, about: "releases of a stack with depends_on", args: ["dependencies"] },
  volumes: { file, about: "whole simulated clusters whose volumes move", args: ["volumes"] },
  sizes: { file, about: "the largest inputs, on slow links", args: ["sizes"] },
  serving: { file, about: "requests while a daemon or an engine is away", args: ["serving"] },
  writers: { file, about: "second servers on a database's files", args: ["writers"] },
  stacks: { file, about: "the data of a stack without labels", args: ["stacks"] },
  advice: { file, about: "an operator who follows the advice of why and of the screen", args: ["advice"] },
  live: { file: "bench/live/chaos.js", about: "real daemons" },
  drains: { file: "bench/live/drains.js", about: "drains of real hosts under Postgres and a web service" },
  redeploy: { file: "bench/live/redeploy.js", about: "repeated deployments on real engines, under load" },
})
