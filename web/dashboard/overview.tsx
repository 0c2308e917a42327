import type { Use } from "../../cli/watch/node-rows.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Facts, NodeFacts } from "./facts.ts"
import { Problems } from "./problems.tsx"

interface OverviewProps {
  readonly facts: Facts
  /** Undefined while no manager answers. */
  readonly onCommand: ((line: string) => void) | undefined
}

/** Problems if there are any, nodes, services, and the latest events. */
export const Overview = ({ facts, onCommand }: OverviewProps) => (
  <div class="overview">
    <div>
      {facts.problemCount > 0 && <Problems facts={facts} onCommand={onCommand} />}
      <section class="panel" aria-label="Nodes">
        <h2>
          Nodes: {facts.readyCount} of {facts.nodeCount} ready
        </h2>
        <table>
          <Head names={["Node", "Role", "State", "CPU", "Memory", "Tasks", ""]} />
          <tbody>
            {facts.nodes.map((node) => (
              <NodeLine key={node.id} node={node} onCommand={onCommand} />
            ))}
          </tbody>
        </table>
        <More count={facts.nodeCount - facts.nodes.length} command="docker node ls" />
      </section>
      <Services facts={facts} />
    </div>
    <section class="panel latest" aria-label="Latest events">
      <h2>Latest events</h2>
      <ol>
        {facts.events.map(({ time, level, text }, i) => (
          <li key={i}>
            <time class="faint">{time}</time> <span class={level === "good" ? "" : level}>{text}</span>
          </li>
        ))}
      </ol>
    </section>
  </div>
)

const Head = ({ names }: { readonly names: ReadonlyArray<string> }) => (
  <thead class="faint">
    <tr>
      {names.map((name) => (
        <th key={name}>{name}</th>
      ))}
    </tr>
  </thead>
)

const More = ({ count, command }: { readonly count: number; readonly command: string }) =>
  count > 0 ? (
    <p class="faint">
      and {count} more: {command} lists them all
    </p>
  ) : null

function NodeLine({ node, onCommand }: { readonly node: NodeFacts } & Pick<OverviewProps, "onCommand">) {
  const { id, name, glyph, level, leader, role, condition, availability, tasks, taskCount } = node
  const isActive = availability === "active"
  // By ID, because two nodes can have one name.
  const line = `docker node update --availability ${shellWord(isActive ? "drain" : "active")} ${shellWord(id)}`
  return (
    <tr>
      <th>
        <span class={level}>{glyph}</span> {name}
      </th>
      <td class={leader ? "good strong" : "faint"}>{leader ? "leader ◆" : role}</td>
      <td class={level === "good" ? "faint" : `${level} strong`}>{condition}</td>
      <UseCell use={node.cpu} />
      <UseCell use={node.memory} />
      <td class="wraps">
        {tasks.map((task, i) => (
          <i key={i} class={`chip ${task.condition}`} title={task.condition === "coming" ? "starting" : task.condition}>
            {task.text}
          </i>
        ))}
        {taskCount > tasks.length && <span class="faint"> and {taskCount - tasks.length} more</span>}
      </td>
      <td>
        <button type="button" disabled={onCommand === undefined} onClick={() => onCommand?.(line)}>
          {isActive ? "Drain" : "Activate"}
        </button>
      </td>
    </tr>
  )
}

const UseCell = ({ use }: { readonly use: Use | undefined }) =>
  use === undefined ? (
    <td class="faint">unknown</td>
  ) : (
    <td>
      <meter value={use.share} low={0.75} high={0.9} optimum={0} /> {use.text}
    </td>
  )

const Services = ({ facts: { services, serviceCount, upCount } }: Pick<OverviewProps, "facts">) => (
  <section class="panel" aria-label="Services">
    <h2>
      Services: {upCount} of {serviceCount} up
    </h2>
    <table>
      <Head names={["Service", "Replicas", "State", "Ports", "Image"]} />
      {services.map(({ id, name, done, desired, condition: { level, state, reason }, ports, image, hasProblem }) => (
        <tbody key={id}>
          <tr>
            <th>{name}</th>
            <td class={level}>
              {done}/{desired}
            </td>
            <td class={level === "good" ? "faint" : `${level} strong`}>{state}</td>
            <td>{ports}</td>
            <td class="wraps faint">{image}</td>
          </tr>
          {reason !== "" && !hasProblem && (
            <tr class="reason">
              <td />
              <td class="wraps" colSpan={4}>
                {reason}
              </td>
            </tr>
          )}
        </tbody>
      ))}
    </table>
    <More count={serviceCount - services.length} command="docker service ls" />
  </section>
)
