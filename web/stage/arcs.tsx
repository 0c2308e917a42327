import { termClass } from "./column.tsx"
import { arcOf, type Layout, uncovered } from "./layout.ts"
import { arcKey, isReply, labelOf, lastSaid, type Message, type Traffic } from "./picture.ts"

export function Arcs({ traffic, layout }: { readonly traffic: Traffic; readonly layout: Layout }) {
  const { said, flying, flight, flight_ms, coming = [] } = traffic
  const arc = (message: Message) => arcOf(message, [...said, ...flying, ...coming], layout)
  // What is lost stays on its sender's side of the gap.
  const sideOf = (message: Message) =>
    message.isLost ? (arc(message).x > (layout.centres.get(message.from) ?? 0) ? "before" : "behind") : ""
  const resting = lastSaid(said).filter((message) => !flying.map(arcKey).includes(arcKey(message)))
  // A story's arcs are laid out in advance. A cluster's come as they come.
  const labelled =
    coming.length > 0
      ? resting
      : uncovered([...resting, ...flying], arc, 1.1 * layout.sizes.label).filter((one) => resting.includes(one))
  return (
    <div class="arcs" aria-hidden="true">
      <svg aria-hidden="true">
        <marker id="arrow" viewBox="0 0 6 6" refX="5" refY="3" markerWidth="5" markerHeight="5" orient="auto">
          <path d="M0 0L6 3L0 6z" />
        </marker>
        {[...resting, ...flying].map((message) => (
          <path key={arcKey(message)} d={arc(message).path} marker-end="url(#arrow)" />
        ))}
      </svg>
      {labelled.map((message) => (
        <span
          key={arcKey(message)}
          class={`message ${sideOf(message)}`}
          style={{ left: `${arc(message).x}px`, top: `${arc(message).y}px` }}
        >
          <Label message={message} />
          {message.isLost && <b class="cross">✕</b>}
        </span>
      ))}
      {flying.map((message) => (
        <span
          key={`${flight} ${arcKey(message)}`}
          class="message flying"
          style={{ offsetPath: `path("${arc(message).path}")`, animationDuration: `${flight_ms}ms` }}
        >
          <Label message={message} />
        </span>
      ))}
    </div>
  )
}

/** More entries than this are counted, not drawn. */
const entries_max = 3

function Label({ message }: { readonly message: Message }) {
  const { entries = [], term, isRefusal } = message
  if (entries.length === 0 || entries.length > entries_max)
    return <span class={`${termClass(term)} ${isReply(message) && !isRefusal ? "sure" : ""}`}>{labelOf(message)}</span>
  return entries.map((of, i) => (
    <i key={i} class={termClass(of)}>
      {of}
    </i>
  ))
}
