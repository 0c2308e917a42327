import { CliError } from "../../client/errors.ts"
import { bool, list, text } from "../args/flag.ts"
import { command as declare, noArgs } from "../command.ts"

export const command = declare({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    "advertise-addr": text("Address advertised to other nodes (default: the host's address, if it has only one)"),
    allow: list(
      'Access to the host that services may ask for: "privileged", "devices", "host-namespaces" (default: none)',
    ),
    check: bool("Check the requirements on this host and exit"),
    "data-dir": text("Root directory of persistent state (default /var/lib/drydock)"),
    dns: list("DNS server for names that the cluster does not know (default: the engine's, or the host's)"),
    "election-timeout": text(
      "How long this manager waits for a silent leader, such as 5s, in place of the swarm's setting (default 600ms)",
    ),
    engine: text(
      "Docker engine to use: unix:///path, or sim: for a simulated one (default unix:///var/run/docker.sock)",
    ),
    host: list("API address to listen on: unix:///path or tcp://host:port (default unix:///run/drydock.sock)", {
      short: "H",
    }),
    "host-name": list("Additional host name that API clients may use"),
    insecure: bool("Allow remote access to the API without TLS"),
    "listen-addr": text("Address to listen on for other nodes (default 0.0.0.0:2377)"),
    "log-format": text('Set the logging format ("text", "json") (default "text")'),
    "log-level": text('Set the logging level ("debug", "info", "warn", "error") (default "info")'),
    "metrics-addr": text("Address to serve Prometheus metrics on, at /metrics (default: disabled)"),
    "data-path": text(
      'Transport between hosts: "vxlan" (UDP, unencrypted), "tunnel" (encrypted), or "auto": the tunnel at a public address (default auto)',
    ),
    "node-name": text("Name of the node in the swarm (default: the host name)"),
    "on-problem": text(
      "Shell command to run when a problem has lasted 30 s, and when it is over. It gets $DRYDOCK_MESSAGE",
    ),
    "publish-addr": text('Address to publish service ports on, or "none" (default: all addresses)'),
    tlscacert: text("Trust API clients with certificates signed only by this CA"),
    tlscert: text("Path to the API's TLS certificate file"),
    tlskey: text("Path to the API's TLS key file"),
    tlsverify: bool("Require client certificates signed by the CA"),
  },
  examples: [
    ["drydock daemon", "Start a node; continue with 'docker -H unix:///run/drydock.sock swarm init'"],
    ["drydock daemon --check", "Check whether this host meets the requirements"],
    ["drydock daemon --engine sim: --data-dir /tmp/one -H tcp://127.0.0.1:2375", "Try it without Docker"],
    [
      "DRYDOCK_LOG_FORMAT=json drydock daemon",
      "Use environment variables instead of options (DRYDOCK_DATA_DIR, DRYDOCK_HOSTS, ...)",
    ],
  ],
  async run(cli, { flags }) {
    const { daemonConfig } = await import("./options.ts")
    const config = daemonConfig(flags, cli.env)
    const { prepareSqlite } = await import("./sqlite.ts")
    prepareSqlite()
    if (flags.check) {
      const { runChecks } = await import("./check.ts")
      if (!(await runChecks(cli, config))) throw new CliError("")
      return
    }
    const { runDaemon } = await import("./run.ts")
    await runDaemon(config)
  },
})
