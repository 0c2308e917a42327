import { volumesIfKnown } from "../../../client/volumes.ts"
import { lostNodesNotice, returnWaitNotice } from "../../../core/model/node.ts"
import { shownLine } from "../../../core/shown-text.ts"
import type { Restored } from "../../../nodes/node/backup/restore.ts"
import { text } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { command as define, exactly } from "../../command.ts"
import { addressFlags, availabilityOf, listenAddress } from "../address.ts"
import { printJoinCommand, printUnlockCommand, unlockKey } from "../join-instructions.ts"
import { passphraseFlag, passphraseIn } from "./passphrase.ts"
import { checkBackup, sendBackup } from "./send.ts"

export const command = define({
  usage: "[OPTIONS] FILE|FOLDER",
  arity: exactly(1),
  flags: {
    ...addressFlags,
    availability: text('Availability of this node ("active", "pause", "drain"); default: as in the backup, or active'),
    "passphrase-file": passphraseFlag,
  },
  examples: [["drydock swarm restore swarm.backup", "Make this host the only manager of the swarm in the backup"]],
  async run(cli, { flags, changed, args: [path = ""] }) {
    const query = {
      listenAddr: listenAddress(flags["listen-addr"]),
      advertiseAddr: flags["advertise-addr"],
      dataPathAddr: flags["data-path-addr"],
      availability: availabilityOf(flags.availability, changed).Availability,
    }
    const passphrase = await passphraseIn(cli, flags["passphrase-file"], changed.has("passphrase-file"))
    const backup = await checkBackup(cli, path, passphrase)
    await report(cli, await sendBackup(cli.engine, backup, query))
  },
})

async function report(cli: Cli, restored: Restored): Promise<void> {
  const { NodeID, CreatedAt, Replaces, ManagerAddrs, Addr, OtherNodes, AutoLock } = restored
  const replaces = Replaces === undefined ? "" : `, in place of ${Replaces}`
  const lines = [
    `Restored the swarm as of ${CreatedAt.replace(/\.\d+Z$/, "Z")}. This node (${NodeID}) is its only manager${replaces}.`,
    "If data is lost too, run `drydock restore FOLDER` once all nodes have joined.",
  ]
  const mustJoin = OtherNodes > 0 && !ManagerAddrs.includes(Addr)
  if (mustJoin) {
    lines.push(
      `The other nodes look for a manager at ${ManagerAddrs.join(", ")}, and will not find this one at ${Addr}.`,
    )
    lines.push("Run `drydock swarm leave --force` on each, and join it again.", ...lostNodesNotice.split("\n"))
  } else if (OtherNodes > 0) {
    lines.push(
      "Start the daemons that you have stopped. The other nodes reconnect by themselves, as workers. One whose certificate has expired must join again.",
      ...returnWaitNotice.split("\n"),
    )
  }
  cli.out(`${lines.map(shownLine).join("\n")}\n\n`)
  await printJoinCommand(cli, NodeID, "worker")
  if (AutoLock) printUnlockCommand(cli, await unlockKey(cli))
  const volumes = (await volumesIfKnown(cli))?.Volumes ?? []
  if (volumes.some(({ Policy }) => Policy !== "per-node")) cli.err(outdatedHomes)
}

const outdatedHomes = `Warning: volumes may have moved since the backup. Unless its task still runs, a volume's service waits until you
say where the data is: check \`drydock volume ls --cluster\`, then run \`drydock volume use VOLUME NODE\`.
`
