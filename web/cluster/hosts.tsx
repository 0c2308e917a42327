import { memo } from "preact/compat"
import type { HostView, Scene, ServiceView } from "../simulation/scene.ts"
import { Board } from "../stage/board.tsx"
import { noTraffic, type Picture } from "../stage/picture.ts"
import { pictureOf } from "./cluster-picture.ts"
import { Crowd } from "./crowd.tsx"
import { type Choice, describeHost, describeTasks, roleOf } from "./host-words.ts"

/** More cards than this are a crowd. */
const cards_max = 10

/** Managers as columns, all other hosts as cards, and what runs on them as chips. */
export const Hosts = ({
  scene: { managers, hosts, services, traffic },
  ...choice
}: Choice & { readonly scene: Scene }) => (
  <>
    <div class="machines">
      {managers.length > 0 && <Managers picture={pictureOf(managers)} hosts={hosts} traffic={traffic} {...choice} />}
      <Workers hosts={hosts} {...choice} />
    </div>
    <Services services={services} />
  </>
)

/** How many of a host's chips fit into two lines of a column. */
function chipsIn({ tasks, availability }: HostView, width: number): number {
  const longest = Math.max(0, ...tasks.map(({ name }) => shortName(name).length))
  return (availability === "active" ? 2 : 1) * Math.max(1, Math.floor((0.88 * width) / (0.58 * longest + 1.3)))
}

const Managers = memo(
  ({
    hosts,
    traffic = noTraffic,
    ...rest
  }: Choice & { readonly picture: Picture; readonly hosts: Scene["hosts"]; readonly traffic: Scene["traffic"] }) => {
    const detailsOf = (name: string, width: number) => {
      const host = hosts.find((one) => one.name === name)
      return (
        host && {
          note: name,
          description: describeTasks(host),
          foot: <Tasks host={host} named_max={chipsIn(host, width)} isTerse={width < 8} />,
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
  const workers = hosts.filter(({ kind }) => kind !== "manager")
  if (workers.length > cards_max) return <Crowd hosts={workers} chosen={chosen} onChoose={onChoose} />
  const isolated = workers.filter(({ isIsolated }) => isIsolated)
  const named_max = workers.length === hosts.length ? 12 : workers.length > 5 ? 2 : 4
  const card = (host: HostView) => (
    <Card key={host.name} host={host} named_max={named_max} isChosen={host.name === chosen} onChoose={onChoose} />
  )
  return (
    <section class="workers" aria-label="Machines">
      {workers.filter(({ isIsolated }) => !isIsolated).map(card)}
      {isolated.length > 0 && <i class="gap" />}
      {isolated.map(card)}
    </section>
  )
})

interface CardProps extends Pick<Choice, "onChoose"> {
  readonly host: HostView
  readonly named_max: number
  readonly isChosen: boolean
}

const Card = memo(({ host, named_max, isChosen, onChoose }: CardProps) => {
  const { name, isDown } = host
  const role = roleOf(host)
  return (
    <button
      type="button"
      class={`host card ${isDown ? "down" : ""}`}
      data-name={name}
      title={describeHost(host)}
      aria-pressed={isChosen}
      onClick={() => onChoose(name)}
    >
      <span>
        {name} {!name.startsWith(role) && <span class="faint card-role">{role}</span>}
      </span>
      <Tasks host={host} named_max={named_max} />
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

interface TasksProps {
  readonly host: HostView
  readonly named_max: number
  /** Counts have no word. */
  readonly isTerse?: boolean
}

/** Filled while they run. More than `named_max` are counted. */
function Tasks({ host: { tasks, availability }, named_max, isTerse }: TasksProps) {
  const running = tasks.filter(({ state }) => state === "running").length
  const count = (number: number, state: string) =>
    number > 0 ? [{ id: state, name: `${number}${isTerse ? "" : ` ${state}`}`, state }] : []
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
    {services.map(({ name, done, desired, level, state }) => (
      <li key={name} class={level === "good" ? "" : "short"}>
        {name} {done}/{desired}
        {state !== "running" && ` ${state}`}
      </li>
    ))}
  </ul>
))
