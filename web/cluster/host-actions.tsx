import { useState } from "preact/hooks"
import { quoted } from "../shell/quoted.ts"
import type { Scene } from "../simulation/scene.ts"

interface HostActionsProps {
  readonly name: string | undefined
  readonly scene: Scene
  readonly onCommand: (line: string) => void
}

/** What can be done to a machine, as commands that appear in the terminal. */
export function HostActions({ name, scene, onCommand }: HostActionsProps) {
  const [asked, ask] = useState<readonly [label: string, line: string]>()
  const host = scene.hosts.find((one) => one.name === name)
  const isReal = scene.speed === undefined
  const offered = isReal ? "drain" : scene.managers.length > 0 ? "crash, cut off or drain" : "crash or cut off"
  if (host === undefined) return <p class="actions faint">Choose a machine to {offered}.</p>
  const isCut =
    scene.hosts.some(({ isIsolated }) => isIsolated) || scene.managers.some(({ cutFrom = [] }) => cutFrom.length > 0)
  const isNode = host.kind !== "outside"
  // A node chooses its own name, and this goes to a shell.
  const word = quoted(host.name)
  const isDrained = host.availability === "drain"
  const availability = `docker node update --availability ${isDrained ? "active" : "drain"} ${word}`
  const commands: ReadonlyArray<readonly [string, string] | false> = [
    !isReal && (host.isDown ? ["Start", `drydock machine start ${word}`] : ["Crash", `drydock machine crash ${word}`]),
    !isReal && !host.isDown && !host.isIsolated && ["Cut off", `drydock machine cut ${word}`],
    isCut && ["Mend links", "drydock machine heal"],
    isNode && [isDrained ? "Activate" : "Drain", availability],
    isNode ? ["Show tasks", `docker node ps ${word}`] : ["Show containers", `docker -H ${word} ps -a`],
  ]
  const choose = ([label, line]: readonly [string, string]) => {
    if (!isReal || line !== availability) return onCommand(line)
    // A real cluster changes only after its dry run has been shown and confirmed.
    ask([label, line])
    onCommand(line.replace("docker node update", "drydock node update --dry-run"))
  }
  if (asked) {
    const [label, line] = asked
    const confirm = () => {
      ask(undefined)
      onCommand(line)
    }
    return (
      <section class="actions" aria-label={name}>
        <strong>
          {label} {name}?
        </strong>
        <span>This is a real cluster. The terminal shows what would happen.</span>
        <button type="button" title={line} onClick={confirm}>
          Yes, {label.toLowerCase()} it
        </button>
        <button type="button" onClick={() => ask(undefined)}>
          Cancel
        </button>
      </section>
    )
  }
  return (
    <section class="actions" aria-label={name}>
      <strong>{name}</strong>
      {commands.map(
        (command) =>
          command && (
            <button key={command[0]} type="button" title={command[1]} onClick={() => choose(command)}>
              {command[0]}
            </button>
          ),
      )}
    </section>
  )
}
