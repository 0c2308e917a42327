// Builds, then runs one benchmark: npm run bench -- NAME [OPTIONS]
import { dockerPlugin, engines, program, realImages } from "./requirements.mjs"
import { runBuilt } from "./run-built.mjs"

const gc = "--expose-gc"
/** For benchmarks that take one sample in a run. */
const inRounds = "bench/in-rounds.js"

runBuilt("npm run bench -- NAME [OPTIONS]", process.argv.slice(2), {
  aged: {
    file: "bench/aged.js",
    about: "a manager's memory and database after many stacks have come and gone",
    through: inRounds,
  },
  causes: {
    file: "bench/causes.js",
    about: "what causes and the history cost",
    node: [gc, "--max-old-space-size=3500"],
  },
  clients: { file: "bench/clients/main.js", about: "the test suites of Docker's client libraries", requires: engines },
  cluster: { file: "bench/cluster.js", about: "a large simulated cluster", node: [gc, "--max-old-space-size=3500"] },
  compose: { file: "bench/compose.js", about: "loading compose files" },
  "compose-up": {
    file: "bench/live/compose.js",
    about: "compose up and down, beside docker compose",
    requires: [...engines, dockerPlugin("compose")],
  },
  "crash-loop": {
    file: "bench/crash-loop.js",
    about: "what a manager writes to disk while a task keeps failing",
    through: inRounds,
  },
  daemons: { file: "bench/daemons.js", about: "real managers under load, beside Docker's swarm", through: inRounds },
  project: {
    file: "bench/live/project.js",
    about: "deploying a large image with and without a change, beside a registry and Docker's swarm",
    requires: [...engines, dockerPlugin("buildx"), program("docker-registry")],
  },
  deploy: { file: "bench/live/deploy.js", about: "submitting a stack, beside Docker's swarm", requires: engines },
  disk: { file: "bench/disk.js", about: "the disks after 10 and 100 deploys", requires: engines },
  elections: { file: "bench/elections.js", about: "the election property, beside one that is written by hand" },
  "first-start": {
    file: "bench/first-start.js",
    about: "npm start in a fresh clone, beside an earlier commit",
    through: inRounds,
  },
  idle: {
    file: "bench/live/idle.js",
    about: "the CPU time and memory of an idle node, beside Docker's swarm",
    requires: engines,
  },
  install: { file: "bench/install.js", about: "installing the package", through: inRounds },
  leases: { file: "bench/leases.js", about: "elections on the real clients of Redis and Postgres", through: inRounds },
  live: { file: "bench/live/compare.js", about: "real daemons, beside Docker's swarm", requires: engines },
  load: {
    file: "bench/programs/load.js",
    about: "a simulated engine's latency under load",
    through: inRounds,
    requires: [program("docker", "docker.io")],
  },
  migration: { file: "bench/live/migration.js", about: "migrating a real swarm under load", requires: engines },
  network: {
    file: "bench/live/network.js",
    about: "the data plane on real engines",
    requires: [...engines, program("iperf3"), program("wrk")],
  },
  networks: { file: "bench/networks.js", about: "network records in a large simulated cluster" },
  page: {
    file: "bench/page.js",
    about: "the web page's size and frame rate",
    requires: [program("chromium")],
    needs: ["page"],
  },
  planted: { file: "bench/planted/main.js", about: "how many planted bugs the properties find" },
  programs: { file: "bench/programs/start.js", about: "starting programs in simulated containers" },
  projects: {
    file: "bench/programs/projects.js",
    about: "compose projects on a simulated engine",
    through: inRounds,
    requires: [program("docker", "docker.io")],
  },
  quiet: { file: "bench/quiet-hour.js", about: "simulating an hour in which nothing happens", through: inRounds },
  raft: { file: "bench/raft.js", about: "Raft's throughput" },
  reboot: { file: "bench/reboot.js", about: "how tasks exit when a real host reboots", requires: engines },
  rehearsal: { file: "bench/rehearsal.js", about: "rehearsals, beside real clusters" },
  "rehearsal-speed": { file: "bench/rehearsal-speed.js", about: "the CPU time of rehearsals", through: inRounds },
  scheduler: { file: "bench/scheduler.js", about: "placing tasks", node: [gc] },
  "shipping-memory": {
    file: "bench/shipping-memory.js",
    about: "memory while a large image is shipped to real engines",
    through: inRounds,
    requires: engines,
  },
  "slow-disks": {
    file: "bench/slow-disks.js",
    about: "writes and elections while flushes are delayed, beside Docker's swarm",
    requires: [...engines, program("cc", "gcc")],
  },
  snapshots: { file: "bench/snapshots.js", about: "Raft snapshots" },
  startup: { file: "bench/startup.js", about: "starting the command" },
  export: {
    file: "bench/live/export.js",
    about: "export and import of a volume, beside tar in a container",
    requires: [...engines, realImages],
  },
  volumes: {
    file: "bench/live/volumes.js",
    about: "time away while a volume moves, beside a cold copy",
    through: inRounds,
    requires: [...engines, realImages],
  },
  watch: { file: "bench/watch.js", about: "the live screen's CPU use", through: inRounds },
  wire: { file: "bench/wire.js", about: "links between nodes" },
  year: { file: "bench/year.js", about: "simulating a year of operation", through: inRounds },
})
