// Builds, then runs chaos: npm run chaos -- [SUITE] [OPTIONS]. The default suite is raft.
import { runBuilt } from "./run-built.mjs"

const args = process.argv.slice(2)
const hasSuite = args.length > 0 && !args[0].startsWith("-")

runBuilt("npm run chaos -- [SUITE] [OPTIONS]", hasSuite ? args : ["raft", ...args], {
  raft: { file: "sim/chaos/main.js", about: "simulated Raft groups" },
  cluster: { file: "sim/chaos/main.js", about: "whole simulated clusters", args: ["--cluster"] },
  shipping: { file: "sim/chaos/main.js", about: "uploads and clean-up of shipped images", args: ["--shipping"] },
  dependencies: { file: "sim/chaos/main.js", about: "releases of a stack with depends_on", args: ["--dependencies"] },
  volumes: { file: "sim/chaos/main.js", about: "whole simulated clusters whose volumes move", args: ["--volumes"] },
  sizes: { file: "sim/chaos/main.js", about: "the largest inputs, on slow links", args: ["--sizes"] },
  serving: { file: "sim/chaos/main.js", about: "requests while a daemon or an engine is away", args: ["--serving"] },
  writers: { file: "sim/chaos/main.js", about: "second servers on a database's files", args: ["--writers"] },
  stacks: { file: "sim/chaos/main.js", about: "the data of a stack without labels", args: ["--stacks"] },
  live: { file: "bench/live/chaos.js", about: "real daemons" },
  drains: { file: "bench/live/drains.js", about: "drains of real hosts under Postgres and a web service" },
  redeploy: { file: "bench/live/redeploy.js", about: "repeated deployments on real engines, under load" },
})
