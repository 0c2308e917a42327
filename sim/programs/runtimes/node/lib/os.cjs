const { call, errno, setup } = require("internal/system")

const [cpus, memory] = [4, 8 * 2 ** 30]

function describe(cidr, internal) {
  const [address, bits] = cidr.split("/")
  const netmask = [24, 16, 8, 0].map((shift) => ((-1 << (32 - bits)) >>> shift) & 255).join(".")
  const mac = internal
    ? "00:00:00:00:00:00"
    : `02:42:${Buffer.from(address.split(".")).toString("hex").match(/../g).join(":")}`
  return [{ address, netmask, family: "IPv4", mac, internal, cidr }]
}

module.exports = {
  EOL: "\n",
  devNull: "/dev/null",
  hostname: () => setup.hostname,
  ...{
    platform: () => "linux",
    type: () => "Linux",
    arch: () => "x64",
    machine: () => "x86_64",
    release: () => "6.8.0",
    version: () => "#1 SMP",
    getPriority: () => 0,
    endianness: () => "LE",
  },
  ...{
    totalmem: () => memory,
    freemem: () => memory - call("usage").memory,
    loadavg: () => [0, 0, 0],
    availableParallelism: () => cpus,
  },
  cpus: () =>
    Array.from({ length: cpus }, () => ({
      model: "simulated",
      speed: 0,
      times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 },
    })),
  uptime: () => process.uptime(),
  homedir: () => process.env.HOME,
  tmpdir: () => process.env.TMPDIR ?? "/tmp",
  userInfo() {
    const accounts = call("readText", "/etc/passwd")
      .split("\n")
      .map((line) => line.split(":"))
    const [username, , , , , homedir, shell] = accounts.find((fields) => fields[2] === String(setup.uid)) ?? []
    return { uid: setup.uid, gid: setup.gid, username, homedir, shell }
  },
  networkInterfaces: () => ({
    lo: describe("127.0.0.1/8", true),
    ...Object.fromEntries(call("interfaces").map((cidr, at) => [`eth${at}`, describe(cidr, false)])),
  }),
  get constants() {
    return { errno, signals: Object.fromEntries(setup.signals.map((name, at) => [`SIG${name}`, at + 1])) }
  },
}
