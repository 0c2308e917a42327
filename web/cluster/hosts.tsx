import { memo } from "preact/compat"
import type { HostView, Scene, ServiceView } from "../simulation/scene.ts"
import { Board } from "../stage/board.tsx"
import { noTraffic, type Picture } from "../stage/picture.ts"
import { pictureOf } from "./cluster-picture.ts"

interface Choice {
  readonly chosen: string | undefined
  readonly onChoose: (name: string) => void
}

/** With more hosts than this, cards are small and count their tasks. */
const roomyHosts_max = 15

/** Managers as columns, all other hosts as cards, and what runs on them as chips. */
export const Hosts = ({
  scene: { managers, hosts, services, traffic },
  ...choice
}: Choice & { readonly scene: Scene }) => (
  <>
    {managers.length > 0 && <Managers picture={pictureOf(managers)} hosts={hosts} traffic={traffic} {...choice} />}
    <Workers hosts={hosts} {...choice} />
    <Services services={services} />
  </>
)

const Managers = memo(
  ({
    hosts,
    traffic = noTraffic,
    ...rest
  }: Choice & { readonly picture: Picture; readonly hosts: Scene["hosts"]; readonly traffic: Scene["traffic"] }) => {
    const detailsOf = (name: string) => {
      const host = hosts.find((one) => one.name === name)
      return (
        host && {
          note: name,
          description: describeTasks(host),
          foot: <Tasks host={host} named_max={rest.picture.members.length > 3 ? 2 : 4} />,
        }
      )
    }
    return (
      <Board
        {...rest}
        traffic={traffic}
        needs={{ rows: 5, lines: 3, hasTasks: true }}
        motion_ms={100}
        detailsOf={detailsOf}
      />
    )
  },
  (a, b) =>
    a.hosts === b.hosts &&
    a.traffic === b.traffic &&
    a.chosen === b.chosen &&
    JSON.stringify(a.picture) === JSON.stringify(b.picture),
)

const Workers = memo(({ hosts, chosen, onChoose }: Choice & Pick<Scene, "hosts">) => {
  const isDense = hosts.length > roomyHosts_max
  const workers = hosts.filter(({ kind }) => kind !== "manager")
  const isolated = workers.filter(({ isIsolated }) => isIsolated)
  const card = (host: HostView) => (
    <Card key={host.name} host={host} isDense={isDense} isChosen={host.name === chosen} onChoose={onChoose} />
  )
  return (
    <section class={isDense ? "workers dense" : "workers"} aria-label="Machines">
      {workers.filter(({ isIsolated }) => !isIsolated).map(card)}
      {isolated.length > 0 && <i class="gap" />}
      {isolated.map(card)}
    </section>
  )
})

interface CardProps extends Pick<Choice, "onChoose"> {
  readonly host: HostView
  readonly isDense: boolean
  readonly isChosen: boolean
}

const Card = memo(({ host, isDense, isChosen, onChoose }: CardProps) => {
  const { name, kind, isDown, isIsolated } = host
  const role = isDown ? "down" : isIsolated ? "cut off" : kind === "outside" ? "in no swarm" : "worker"
  return (
    <button
      type="button"
      class={`host card ${isDown ? "down" : ""}`}
      data-name={name}
      aria-label={`${name}, ${role}, ${describeTasks(host)}`}
      aria-pressed={isChosen}
      onClick={() => onChoose(name)}
    >
      <span>
        {isDense ? name.replace(/^worker(?=\d+$)/, "W") : name}{" "}
        {!name.startsWith(role) && <span class="faint card-role">{role}</span>}
      </span>
      <Tasks host={host} named_max={isDense ? 0 : 8} />
      {host.stored?.map((line) => (
        <span key={line} class="faint stored">
          {line}
        </span>
      ))}
    </button>
  )
})

/** "shop_vote.1" is "vote.1". */
const shortName = (name: string): string => name.replace(/^[^_.]*_(?=.*\.\d+$)/, "")

function describeTasks({ tasks, availability }: HostView): string {
  const told =
    tasks.length === 0 || tasks.length > 5
      ? [`${tasks.length} tasks`]
      : tasks.map(({ name, state }) => `${name} ${state}`)
  return [...(availability === "active" ? [] : [availability]), ...told].join(", ")
}

/** Filled while they run. More than `named_max` are counted. */
function Tasks({ host: { tasks, availability }, named_max }: { readonly host: HostView; readonly named_max: number }) {
  const running = tasks.filter(({ state }) => state === "running").length
  const count = (number: number, state: string) =>
    number > 0 ? [{ id: state, name: `${number}${named_max > 0 ? ` ${state}` : ""}`, state }] : []
  const chips =
    tasks.length <= named_max ? tasks : [...count(running, "running"), ...count(tasks.length - running, "waiting")]
  return (
    <span class="tasks">
      {availability !== "active" && <b>{availability === "drain" ? "drained" : "paused"}</b>}
      {chips.map(({ id, name, state }) => (
        <i key={id} class={state === "running" ? "task sure" : "task"} title={`${name}: ${state}`}>
          {shortName(name)}
        </i>
      ))}
    </span>
  )
}

const Services = memo(({ services }: { readonly services: ReadonlyArray<ServiceView> }) => (
  <ul class="services" aria-label="Services">
    {services.map(({ name, running, wanted }) => (
      <li key={name} class={running < wanted ? "short" : ""}>
        {name} {running}/{wanted}
      </li>
    ))}
  </ul>
))
