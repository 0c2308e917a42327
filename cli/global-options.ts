import { bool, commaList, text } from "./args/flag.ts"

/** Options that may appear anywhere. A command's own option of the same name takes precedence. */
export const globals = {
  host: commaList("Addresses of managers (default $DOCKER_HOST, the docker context, a local simulation or daemon)", {
    short: "H",
  }),
  help: bool("Print usage", { short: "h" }),
}

const connectionFlags = {
  config: text("Location of docker's client config files (default ~/.docker)"),
  context: text("Name of the docker context to use (overrides DOCKER_HOST and 'docker context use')", { short: "c" }),
  tls: bool("Use TLS; implied by --tlsverify"),
  tlscacert: text("Trust certificates signed only by this CA (default ~/.docker/ca.pem)"),
  tlscert: text("Path to TLS certificate file (default ~/.docker/cert.pem)"),
  tlskey: text("Path to TLS key file (default ~/.docker/key.pem)"),
  tlsverify: bool("Use TLS and verify the remote"),
}

/** Options before the command. They are docker's, which passes all of its own on to a plugin. */
export const rootFlags = {
  ...globals,
  ...connectionFlags,
  debug: { ...bool("Ignored", { short: "D" }), hidden: true },
  "log-level": { ...text("Ignored", { short: "l" }), hidden: true },
  version: bool("Print version information and quit", { short: "v" }),
}
