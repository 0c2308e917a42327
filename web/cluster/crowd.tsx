import { memo } from "preact/compat"
import type { HostView } from "../simulation/scene.ts"
import { type Choice, describeHost, roleOf, runningOn } from "./host-words.ts"

/** More hosts in one state are counted. */
const names_max = 3

const stateOf = (host: HostView): string =>
  roleOf(host) === "worker" && host.availability === "drain" ? "drained" : roleOf(host)

/** "down: worker3, worker7", for each state but the usual one. */
function exceptionsOf(hosts: ReadonlyArray<HostView>): ReadonlyArray<string> {
  const states = new Set(hosts.map(stateOf).filter((state) => state !== "worker"))
  return Array.from(states, (state) => {
    const names = hosts.filter((host) => stateOf(host) === state).map(({ name }) => name)
    return `${state}: ${names.length > names_max ? names.length : names.join(", ")}`
  })
}

/** The tab key stops once in a crowd, and the arrow keys go through it. */
function moveFocus(event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void {
  const by = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key]
  if (by === undefined) return
  event.preventDefault()
  const tiles = [...event.currentTarget.querySelectorAll("button")]
  tiles.at((tiles.indexOf(event.target as HTMLButtonElement) + by) % tiles.length)?.focus()
}

/** More hosts than have room for cards. Each is a tile with the number of its tasks, filled while all of them run. */
export function Crowd({ hosts, chosen, onChoose }: Choice & { readonly hosts: ReadonlyArray<HostView> }) {
  const stop = (hosts.find(({ name }) => name === chosen) ?? hosts[0])?.name
  const tile = (host: HostView) => (
    <Tile key={host.name} host={host} isChosen={host.name === chosen} isStop={host.name === stop} onChoose={onChoose} />
  )
  const isolated = hosts.filter(({ isIsolated }) => isIsolated)
  return (
    <div class="workers crowd" role="toolbar" aria-label="Machines" onKeyDown={moveFocus}>
      <p>
        <span class="faint">Tasks on {hosts.length} machines</span> <b>{exceptionsOf(hosts).join("; ")}</b>
      </p>
      {hosts.filter(({ isIsolated }) => !isIsolated).map(tile)}
      {isolated.length > 0 && <i class="gap" />}
      {isolated.map(tile)}
    </div>
  )
}

interface TileProps extends Pick<Choice, "onChoose"> {
  readonly host: HostView
  readonly isChosen: boolean
  readonly isStop: boolean
}

const Tile = memo(({ host, isChosen, isStop, onChoose }: TileProps) => {
  const { name, tasks, isDown } = host
  const isSure = tasks.length > 0 && runningOn(host) === tasks.length
  return (
    <button
      type="button"
      class={`host tile ${isDown ? "down" : isSure ? "sure" : ""}`}
      data-name={name}
      title={describeHost(host)}
      aria-pressed={isChosen}
      tabIndex={isStop ? 0 : -1}
      onClick={() => onChoose(name)}
    >
      <span class="unseen">{name}: </span>
      {isDown ? "✕" : tasks.length}
    </button>
  )
})
