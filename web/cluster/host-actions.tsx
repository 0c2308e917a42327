import { shellWord } from "../../core/shell-word.ts"
import type { Scene } from "../simulation/scene.ts"

interface HostActionsProps {
  readonly name: string | undefined
  readonly scene: Scene
  readonly onCommand: (line: string) => void
}

/** What can be done to a simulated machine, as commands that appear in the terminal. */
export function HostActions({ name, scene, onCommand }: HostActionsProps) {
  const host = scene.hosts.find((one) => one.name === name)
  const offered = scene.managers.length > 0 ? "crash, cut off or drain" : "crash or cut off"
  if (host === undefined) return <p class="actions faint">Choose a machine to {offered}.</p>
  const isCut =
    scene.hosts.some(({ isIsolated }) => isIsolated) || scene.managers.some(({ cutFrom = [] }) => cutFrom.length > 0)
  const isNode = host.kind !== "outside"
  // A node chooses its own name, and this goes to a shell.
  const quotedName = shellWord(host.name)
  const isDrained = host.availability === "drain"
  const availability = `docker node update --availability ${shellWord(isDrained ? "active" : "drain")} ${quotedName}`
  const commands: ReadonlyArray<readonly [string, string] | false> = [
    host.isDown ? ["Start", `drydock machine start ${quotedName}`] : ["Crash", `drydock machine crash ${quotedName}`],
    !host.isDown && !host.isIsolated && ["Cut off", `drydock machine cut ${quotedName}`],
    isCut && ["Reconnect", "drydock machine heal"],
    isNode && [isDrained ? "Activate" : "Drain", availability],
    isNode ? ["Show tasks", `docker node ps ${quotedName}`] : ["Show containers", `docker -H ${quotedName} ps -a`],
  ]
  return (
    <section class="actions" aria-label={name}>
      <strong>{name}</strong>
      {commands.map(
        (command) =>
          command && (
            <button key={command[0]} type="button" title={command[1]} onClick={() => onCommand(command[1])}>
              {command[0]}
            </button>
          ),
      )}
    </section>
  )
}
