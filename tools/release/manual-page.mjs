// drydock(1), from the table that help and completion are made from.
import { root } from "../../dist/cli/commands.js"
import { rootFlags } from "../../dist/cli/global-options.js"

/** Text that roff prints as it is. Long words may be broken after their punctuation. */
const literal = (text) =>
  text
    .replaceAll("\\", "\\e")
    .replace(/\S{40,}/g, (word) => word.replace(/[,|/=]/g, "$&\\:"))
    .replaceAll("-", "\\-")
    .replaceAll("'", "\\(aq")
    .replace(/^\./gm, "\\&.")

const item = ([term, meaning]) => `.TP\n\\fB${literal(term)}\\fR\n${literal(meaning)}`

const options = (flags) =>
  Object.entries(flags)
    .filter(([, { hidden }]) => !hidden)
    .map(([name, { short, type, help }]) => item([`${short ? `-${short}, ` : ""}--${name} ${type}`.trim(), help]))

async function* commands(group, path) {
  for (const [name, entry] of Object.entries(group.commands)) {
    if ("commands" in entry) {
      yield* commands(entry, `${path} ${name}`)
      continue
    }
    const { usage, flags, examples = [] } = (await entry.load()).command
    yield `.SS\n${literal(`${path} ${name} ${usage.replace(/\s+/g, " ")}`.trim())}\n${literal(entry.summary)}`
    yield* options(flags)
    yield* examples.map(([line, meaning]) => `.PP\n${literal(meaning)}:\n.RS\n${literal(line)}\n.RE`)
  }
}

const environment = {
  "DOCKER_HOST, DOCKER_CONTEXT": "The cluster that commands talk to.",
  "DOCKER_CONFIG, DOCKER_CERT_PATH, DOCKER_TLS_VERIFY": "As for docker.",
  "DRYDOCK_HOSTS, DRYDOCK_DATA_DIR, ...": "Options of drydock daemon.",
}

const files = {
  "/etc/default/drydock": "The environment of drydock.service.",
  "/run/drydock.sock": "The daemon's Docker API.",
  "/var/lib/drydock": "The node's keys and, on a manager, the state of the swarm.",
  "/usr/share/doc/drydock": "The documentation.",
}

export async function manualPage({ version, description, epoch }) {
  const lines = [
    `.TH DRYDOCK 1 ${new Date(epoch * 1_000).toISOString().slice(0, 10)} "Drydock ${version}"\n.nh\n.ad l`,
    `.SH NAME\ndrydock \\- ${root.summary}`,
    ".SH SYNOPSIS\n.B drydock\n[OPTIONS] COMMAND",
    `.SH DESCRIPTION\n${literal(description)}.\nCommands that docker has take the same options and print the same.`,
    ...[".SH OPTIONS", ...options(rootFlags), ".SH COMMANDS"],
  ]
  for await (const line of commands(root, "drydock")) lines.push(line)
  lines.push(".SH ENVIRONMENT", ...Object.entries(environment).map(item))
  lines.push(".SH FILES", ...Object.entries(files).map(item), ".SH SEE ALSO\n.BR docker (1)\n")
  return lines.join("\n")
}
