import { expect, test } from "vitest"
import { ContainerLogs, LogBudget } from "../../../sim/docker/engine/containers/container-logs.ts"
import { MemoryBudget } from "../../../sim/docker/engine/containers/memory-budget.ts"
import { ByHand } from "../docker/by-hand.ts"

test("ping goes on until ctrl-C, and then sums up", () => {
  const host = new ByHand().up("it", "alpine", { Cmd: ["ping", "localhost"], Tty: true, OpenStdin: true })
  host.pass(7_000)
  host.send({ op: "input", id: "it", data: "\x03" })
  expect(host.log("it")).toContain("10 packets transmitted, 10 packets received, 0% packet loss")
})

test("the memory eater is killed at its limit, and ends by itself without one", () => {
  const host = new ByHand()
    .up("limited", "estesp/hogit", { HostConfig: { Memory: 32 * 2 ** 20 } })
    .up("free", "estesp/hogit")
  host.pass(60_000)
  expect(host.state("limited")).toMatchObject({ ExitCode: 137, OOMKilled: true })
  expect(host.state("free")).toMatchObject({ Status: "exited", ExitCode: 0 })
})

test.each([
  [{}, 4],
  [{ NanoCpus: 0.5e9 }, 0.5],
  [{ NanoCpus: 2e9 }, 2],
])("four workers of stress with %j use %d CPUs", (HostConfig, cpus) => {
  const host = new ByHand().up("it", "progrium/stress", { Cmd: ["--cpu", "4"], HostConfig })
  const used = () => host.engine.kernel("it")?.cpuTime(host.now()) ?? 0
  const before = used()
  host.pass(10_000)
  expect((used() - before) / 10_000).toBeCloseTo(cpus, 1)
})

test.each([
  ["64M", 0],
  ["256M", 1],
])("stress with %s of 128 MB ends with %i", (bytes, ExitCode) => {
  const body = { Cmd: ["--vm", "1", "--vm-bytes", bytes, "-t", "2s"], HostConfig: { Memory: 2 ** 27 } }
  expect(new ByHand().up("it", "progrium/stress", body).state("it")).toMatchObject({ Status: "exited", ExitCode })
})

test("nsenter leads a privileged container to its simulated host, with the volumes and processes there", () => {
  const Cmd = ["sleep", "1d"]
  const host = new ByHand({ hostname: "worker1" }).up("plain", "alpine", {
    Cmd,
    HostConfig: { Binds: ["notes:/data"] },
  })
  host.up("admin", "debian", { Cmd, HostConfig: { Privileged: true, PidMode: "host" } })
  const script = "hostname; ps | grep -c 'bin/[d]ockerd'; echo hi > /var/lib/docker/volumes/notes/_data/a"
  expect(host.sh("admin", `nsenter -t 1 -m -u -n -i sh -c "${script}"`)).toBe("worker1\n1\n")
  expect(host.sh("plain", "cat /data/a; nsenter -t 1 -m true")).toMatch(/^hi\n.*Operation not permitted/)
})

test("a log keeps all lines up to its size, and then the latest", () => {
  const host = new ByHand().up("short", "alpine", { Cmd: ["seq", "5000"] })
  host
    .up("long", "alpine", { Cmd: ["sh", "-c", `for i in $(seq 1200); do echo $i ${"x".repeat(10_000)}; done`] })
    .pass(600_000)
  expect(host.engine.logs("short", {})).toHaveLength(5_000)
  expect(host.log("long").length / 2 ** 20).toSatisfy((size: number) => size > 7 && size < 10)
  expect(host.engine.logs("long", { tail: 1 })[0]?.data).toMatch(/^1200 /)
})

test("a stop ends a loop of restarts, and a kill begins none", () => {
  const HostConfig = { RestartPolicy: { Name: "always" } }
  const host = new ByHand().up("killed", "redis", { HostConfig }).up("loop", "alpine", { Cmd: ["false"], HostConfig })
  expect(host.state("loop")?.Status).toBe("restarting")
  host.send({ op: "stop", containerId: "loop", grace_ms: 0 })
  host.send({ op: "kill", containerId: "killed", signal: "SIGKILL" })
  host.pass(600_000)
  expect(["loop", "killed"].map((name) => host.state(name)?.Status)).toEqual(["exited", "exited"])
})

test("the containers of a host share its disk, and get back what a removed one had", () => {
  const host = new ByHand()
  const fill = "head -c 1000000 /dev/zero > /0; for i in $(seq 59); do cp /0 /$i || break; done 2>&1"
  const outputs = ["c1", "c2", "c3", "c4", "c5"].map((name) =>
    host.up(name, "alpine", { Cmd: ["sleep", "inf"] }).sh(name, fill),
  )
  expect(outputs.map((output) => output.includes("No space left on device"))).toEqual([
    false,
    false,
    false,
    false,
    true,
  ])
  host.send({ op: "kill", containerId: "c1", signal: "SIGKILL" })
  host.pass(1_000)
  host.send({ op: "remove", containerId: "c1", volumes: true })
  host.pass(1_000)
  expect(host.sh("c5", fill)).toBe("")
})

test("the programs of a host share its memory, and one that has ended gives its part back", () => {
  const Cmd = ["node", "-e", "globalThis.held = new ArrayBuffer(110e6); setInterval(() => {}, 1e6)"]
  const host = new ByHand()
  for (const name of ["c1", "c2", "c3", "c4", "c5"]) host.up(name, "node", { Cmd })
  expect(host.state("c4")?.Status).toBe("running")
  expect(host.state("c5")).toMatchObject({ ExitCode: 137, OOMKilled: true })
  expect(host.log("c5")).toContain("may hold 512 MB together")
  host.send({ op: "kill", containerId: "c1", signal: "SIGKILL" })
  host.pass(1_000)
  expect(host.up("c6", "node", { Cmd }).state("c6")?.Status).toBe("running")
})

test("when the logs of a host are full together, the largest loses lines and a small one none", () => {
  const logs = new ContainerLogs()
  const write = (id: string, data: string) => logs.add(id, 0, { stream: "stdout", data }, 10 * 2 ** 20)
  const [names, line] = [[..."abcdefgh"], `${"x".repeat(9_999)}\n`]
  write("small", "kept\n")
  for (const name of names) write(name, line.repeat(900))
  const lines = names.reduce((sum, name) => sum + logs.read(name, undefined, undefined).length, 0)
  expect((lines * line.length) / 2 ** 20).toSatisfy((size: number) => size > 40 && size < 48)
  expect(logs.read("small", undefined, undefined)).toHaveLength(1)
})

test.each([
  ["heap", 400],
  ["layers", 400],
  ["files", 200],
] as const)("hosts share the room for %s, and get back what a crashed or removed one held", (kind, megabytes) => {
  const [budget, first, second, bytes] = [new MemoryBudget(), {}, {}, megabytes * 2 ** 20]
  const fills = (host: object) => budget.share(host)[kind].hold({}, bytes)
  expect([fills(first), fills(second), fills(first)]).toEqual([true, false, true])
  budget.release(first)
  expect(fills(second)).toBe(true)
})

test("a host writes no more than the other hosts have left", () => {
  const budget = new MemoryBudget()
  for (const other of [{}, {}]) budget.share(other).files.hold(other, 191 * 2 ** 20)
  const host = new ByHand({ budget: budget.share({}) }).up("it", "alpine", { Cmd: ["sleep", "1d"] })
  expect(host.sh("it", "head -c 1000000 /dev/zero > /a && echo fits; head -c 2000000 /dev/zero > /b")).toMatch(
    /^fits\n.*No space left/,
  )
})

test("when the logs of all hosts are full together, a host with a small log loses nothing", () => {
  const budget = new LogBudget(100_000)
  const hosts = [1, 2, 3, 4].map((lines) => ({
    lines,
    logs: new ContainerLogs(new Map(), { logs: budget, owner: {} }),
  }))
  for (let round = 0; round < 100; round++)
    for (const { lines, logs } of hosts)
      logs.add("it", 0, { stream: "stdout", data: lines === 1 ? "a\n" : `${"x".repeat(967)}\n`.repeat(lines) }, 1e7)
  const [small, ...large] = hosts.map(({ logs }) => logs.read("it", undefined, undefined).length)
  expect(small).toBe(100)
  expect(large.reduce((sum, lines) => sum + lines)).toSatisfy((lines: number) => lines > 60 && lines < 100)
})

test("/proc/stat counts a busy second, and /sys has the address that ip shows", () => {
  const host = new ByHand().up("it", "alpine", { Cmd: ["sh", "-c", "while :; do :; done"] })
  const ticks = "awk '/^cpu / {print $2}' /proc/stat"
  expect(Number(host.sh("it", `a=$(${ticks}); sleep 1; echo $(($(${ticks}) - a))`))).toBeCloseTo(100, -1.5)
  expect(host.sh("it", "ls /sys/class/net")).toBe("eth0\nlo\n")
  expect(host.sh("it", "ip link")).toContain(`link/ether ${host.sh("it", "cat /sys/class/net/eth0/address").trim()} `)
})
