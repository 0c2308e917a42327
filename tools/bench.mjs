// Builds, then runs one benchmark: npm run bench -- NAME [OPTIONS]
import { dockerPlugin, engines, program, realImages } from "./requirements.mjs"
import { runBuilt } from "./run-built.mjs"

/** For benchmarks that take one sample in a run. */
const inRounds = "bench/in-rounds.js"

runBuilt("npm run bench -- NAME [OPTIONS]", process.argv.slice(2), {
  aged: {
    file: "bench/aged.js",
    about: "a manager's memory and database after many stacks have come and gone",
    through: inRounds,
  },
  away: {
    file: "bench/live/away.js",
    about: "failed requests while each daemon, and then each engine, is away for a minute",
    requires: [...engines, realImages],
  },
  clients: { file: "bench/clients/main.js", about: "the test suites of Docker's client libraries", requires: engines },
  compose: { file: "bench/compose.js", about: "loading compose files" },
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
  elections: { file: "bench/elections/main.js", about: "how many planted bugs assertElection finds" },
  growth: { file: "bench/growth.js", about: "the README's commands and the library's calls, at two sizes" },
  idle: {
    file: "bench/live/idle.js",
    about: "the CPU time and memory of an idle node, beside Docker's swarm",
    requires: engines,
  },
  leases: { file: "bench/leases.js", about: "elections on the real clients of Redis and Postgres", through: inRounds },
  live: { file: "bench/live/compare.js", about: "real daemons, beside Docker's swarm", requires: engines },
  migration: { file: "bench/live/migration.js", about: "migrating a real swarm under load", requires: engines },
  tunnel: {
    file: "bench/live/tunnel.js",
    about: "the tunnel over long and slow links",
    requires: [...engines, program("iperf3"), program("python3")],
  },
  network: {
    file: "bench/live/network.js",
    about: "the data plane on real engines",
    requires: [...engines, program("iperf3"), program("wrk")],
  },
  peers: {
    file: "bench/peers.js",
    about: "writes, reads and failover of three managers, beside Nomad and etcd",
    through: inRounds,
  },
  planted: { file: "bench/planted/main.js", about: "how many planted bugs the properties find" },
  quiet: { file: "bench/quiet-hour.js", about: "simulating an hour in which nothing happens", through: inRounds },
  raft: { file: "bench/raft.js", about: "Raft's throughput" },
  "real-rehearsal": {
    file: "bench/live/real-rehearsal.js",
    about: "a real rehearsal of the guestbook, and what it waits for",
    requires: [...engines, realImages],
  },
  reboot: { file: "bench/reboot.js", about: "how tasks exit when a real host reboots", requires: engines },
  rehearsal: { file: "bench/rehearsal.js", about: "rehearsals, beside real clusters" },
  scale: { file: "bench/scale.js", about: "simulations of up to thousands of nodes, and small tests beside them" },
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
  startup: { file: "bench/startup.js", about: "starting the command" },
  export: {
    file: "bench/live/export.js",
    about: "export and import of a volume, beside tar in a container",
    requires: [...engines, realImages],
  },
  wire: { file: "bench/wire.js", about: "links between nodes" },
  year: { file: "bench/year.js", about: "simulating a year of operation", through: inRounds },
})
