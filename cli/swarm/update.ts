import { CliError, UsageError } from "../../client/errors.ts"
import { bool } from "../args/flag.ts"
import { command as define, noArgs } from "../command.ts"
import { swarmFlags, withSwarmFlags } from "./flags.ts"
import { getSwarm, printUnlockCommand, unlockKey } from "./join-instructions.ts"

export const update = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { ...swarmFlags, autolock: bool("Change manager autolocking setting (true|false)") },
  examples: [
    ["drydock swarm update --task-history-limit 2", "Keep two earlier tasks for each slot"],
    ["drydock swarm update --autolock=true", "Require a key to unlock restarted managers, and print it"],
  ],
  async run(cli, { flags, changed }) {
    if (changed.size === 0) throw new UsageError()
    const { Version, Spec, TLSInfo } = await getSwarm(cli)
    const before = Spec.EncryptionConfig.AutoLockManagers === true
    const locks = changed.has("autolock") ? flags.autolock : before
    const body = {
      ...withSwarmFlags(Spec, flags, TLSInfo?.TrustRoot),
      EncryptionConfig: { ...Spec.EncryptionConfig, AutoLockManagers: locks },
    }
    const query = {
      version: Version.Index,
      rotateWorkerToken: false,
      rotateManagerToken: false,
      rotateManagerUnlockKey: false,
    }
    await cli.engine.post("/swarm/update", { query, body })
    cli.out("Swarm updated.\n")
    if (locks && !before) printUnlockCommand(cli, await unlockKey(cli))
  },
})

export const manageUnlockKey = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    quiet: bool("Only display token", { short: "q" }),
    rotate: bool("Rotate unlock key"),
  },
  examples: [["drydock swarm unlock-key --quiet", "Show the unlock key"]],
  async run(cli, { flags }) {
    if (flags.rotate) {
      const { Version, Spec } = await getSwarm(cli)
      if (Spec.EncryptionConfig.AutoLockManagers !== true)
        throw new CliError("cannot rotate because autolock is not turned on")
      const query = {
        version: Version.Index,
        rotateWorkerToken: false,
        rotateManagerToken: false,
        rotateManagerUnlockKey: true,
      }
      await cli.engine.post("/swarm/update", { query, body: Spec })
      if (!flags.quiet) cli.out("Successfully rotated manager unlock key.\n")
    }
    const key = await unlockKey(cli)
    if (key === "") throw new CliError("no unlock key is set")
    if (flags.quiet) cli.out(`${key}\n`)
    else printUnlockCommand(cli, key)
  },
})
