import { expect, it } from "vitest"
import { root } from "../../cli/commands.ts"
import { type CommandEntry, type Group, isGroup } from "../../cli/table.ts"

/** The commands and groups that docker lacks, with the page that explains each. */
const guides: Readonly<Record<string, string>> = {
  capacity: "../guides/troubleshooting.md#how-many-more-tasks-fit",
  chaos: "../getting-started/chaos.md#what-drydock-chaos-reports",
  daemon: "../guides/daemon.md",
  deploy: "../guides/projects.md",
  down: "../guides/daemon.md#try-it-on-one-host",
  explain: "../guides/troubleshooting.md#why-is-my-task-pending",
  history: "../guides/troubleshooting.md#what-changed",
  "install-plugins": "../getting-started/install.md#plugins-of-the-docker-command",
  machine: "../guides/servers.md",
  migrate: "../guides/migrating.md",
  "network doctor": "../guides/connecting.md#troubleshoot-a-network",
  "node drain": "../guides/maintenance.md#drain-a-node",
  "node activate": "../guides/maintenance.md#drain-a-node",
  "node pause": "../guides/maintenance.md#drain-a-node",
  "service forward": "../guides/connecting.md#reach-an-unpublished-port",
  "stack wait": "../getting-started/terminal.md#in-a-script",
  "raft play": "../concepts/raft.md",
  rebalance: "../guides/troubleshooting.md#rebalance-tasks",
  rehearse: "../guides/rehearsal.md",
  sim: "cli.md#break-a-simulated-cluster",
  snapshot: "../guides/rehearsal.md",
  "stack diff": "../guides/troubleshooting.md#preview-a-change",
  "stack history": "../guides/deploying.md",
  "stack logs": "../guides/deploying.md#read-the-logs",
  "stack rollback": "../guides/deploying.md#roll-back",
  "swarm backup": "../guides/backup.md#back-up-the-clusters-state",
  "swarm restore": "recovery.md#restore-a-backup",
  task: "",
  up: "../guides/daemon.md#try-it-on-one-host",
  "volume default": "volumes.md#keep-a-service-with-its-data",
  "volume export": "../guides/backup.md#export-and-import-a-volume",
  backup: "../guides/backup.md#back-up-everything",
  restore: "../guides/backup.md#restore-data",
  "volume import": "../guides/backup.md#export-and-import-a-volume",
  "volume move": "volume-homes.md#move-a-volume",
  "volume use": "volume-homes.md#when-a-home-is-lost",
  watch: "../getting-started/terminal.md#the-live-screen",
  why: "../guides/troubleshooting.md",
}

const code = (names: ReadonlyArray<string>) => names.map((name) => `\`${name}\``).join(" ")

async function describeOwn(path: string, entry: CommandEntry | Group) {
  const name = guides[path] ? `[\`${path}\`](${guides[path]})` : `\`${path}\``
  if (isGroup(entry)) return `- ${name}: ${entry.summary}. Commands: ${code(Object.keys(entry.commands))}`
  const { flags } = (await entry.load()).command
  const options = Object.entries(flags).flatMap(([flag, { hidden }]) => (hidden ? [] : [`--${flag}`]))
  return `- ${name}: ${entry.summary}. ${code(options)}`.trimEnd()
}

it("docs/reference/commands.md lists every command (vitest --update writes it)", async () => {
  const shared = new Map<string, Array<string>>()
  const own: Array<string> = []
  for (const [name, entry] of Object.entries(root.commands)) {
    const members = isGroup(entry) && !(name in guides) ? Object.entries(entry.commands) : [["", entry] as const]
    for (const [member, command] of members) {
      const path = `${name} ${member}`.trim()
      const group = member === "" ? "short forms" : `\`${name}\``
      if (path in guides) own.push(await describeOwn(path, command))
      else shared.set(group, [...(shared.get(group) ?? []), member || name])
    }
  }
  const page = `# Commands

This page is generated from the source. \`drydock COMMAND --help\` explains a command's options, with examples.
The [terminal reference](cli.md) covers addresses, output and exit codes.

## As in docker

${[...shared].map(([group, names]) => `- ${group}: ${code(names)}`).join("\n")}

See the [differences from docker](cli.md#differences-from-docker).

## Only in Drydock

${own.sort((a, b) => a.replace("[", "").localeCompare(b.replace("[", ""), "en")).join("\n")}
`
  await expect(page).toMatchFileSnapshot("../../docs/reference/commands.md")
})
