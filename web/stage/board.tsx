import type { ComponentChildren } from "preact"
import { useLayoutEffect, useRef, useState } from "preact/hooks"
import { Arcs } from "./arcs.tsx"
import { Head, Tower, termClass, Words } from "./column.tsx"
import { layoutOf, type Needs, rowsOf, type Space } from "./layout.ts"
import { copiesOf, describeMember, holds, type LogEntry, type Member, type Picture, type Traffic } from "./picture.ts"

/** What a cluster adds to a member's column. */
export interface HostDetails {
  readonly note: string
  readonly description: string
  readonly foot: ComponentChildren
}

interface BoardProps {
  readonly picture: Picture
  readonly needs: Needs
  readonly traffic: Traffic
  /** The entry whose copies are counted. */
  readonly mark?: LogEntry | undefined
  /** How long rings take to come to this picture; 0: nothing moves. */
  readonly motion_ms: number
  /** Makes the members buttons. */
  readonly onChoose?: ((name: string) => void) | undefined
  readonly chosen?: string | undefined
  /** `width`: of its column, in its letters' size. */
  readonly detailsOf?: (name: string, width: number) => HostDetails | undefined
  readonly children?: ComponentChildren
}

const lettersOf = (element: Element): number => Number.parseFloat(getComputedStyle(element).fontSize)

/** Members as columns with their logs as towers, so that an entry's copies are a row; messages fly above them. */
export function Board({ children, ...props }: BoardProps) {
  const element = useRef<HTMLDivElement>(null)
  const [space, setSpace] = useState<Space>()
  useLayoutEffect(() => {
    const board = element.current
    if (!board) return
    const measure = () => {
      const [rem, least] = [lettersOf(document.documentElement), lettersOf(board)]
      setSpace({ width: board.clientWidth, height: board.clientHeight, rem, least })
    }
    const observer = new ResizeObserver(measure)
    observer.observe(board)
    measure()
    return () => observer.disconnect()
  }, [])
  return (
    <div class="board" ref={element}>
      {space && <Members key={space.width} {...props} space={space} />}
      {children}
    </div>
  )
}

const indexOf = (first: number, last: number, isNarrow: boolean): string =>
  first < last
    ? isNarrow || first > 999
      ? "…"
      : `${first}–${last}`
    : isNarrow || first > 99
      ? `${first}`
      : `entry ${first}`

const quorumNames = ["old", "new"]

function Members(props: BoardProps & { readonly space: Space }) {
  const { picture, needs, traffic, mark, motion_ms, onChoose, chosen, detailsOf, space } = props
  const { members, quorums } = picture
  const layout = layoutOf(members, space, needs)
  const rows = rowsOf(members, layout.rows)
  const sizes = Object.fromEntries(Object.entries(layout.sizes).map(([name, size]) => [`--${name}`, `${size}px`]))
  // A majority of copies does not make an entry sure: that is the point of figure 8.
  const isMarkSure = mark && members.some((member) => holds(member, mark) && member.commit >= mark.index)
  const isTight = layout.sizes.column < 7.5 * space.least
  const isJoint = quorums.length > 1
  const column = (member: Member) => {
    const { name, role, term, client } = member
    const details = detailsOf?.(name, layout.sizes.column / layout.sizes.text)
    const label = [describeMember(member), ...(details ? [details.description] : [])].join(", ")
    const note = isJoint ? quorumNames.filter((_, i) => quorums[i]?.includes(name)).join("+") : details?.note
    return (
      <div
        key={name}
        class={`host member ${role} ${termClass(term)}`}
        style={{ left: `${layout.centres.get(name)}px` }}
        data-name={name}
      >
        <div class="column" role="img" aria-label={label} aria-hidden={onChoose !== undefined}>
          {client && (
            <span class={client.answer ? "client sure" : "client"}>
              <span>{client.request ? `client: ${client.request}` : "client"}</span>{" "}
              {client.request && <b>{client.answer ?? "waits"}</b>}
            </span>
          )}
          <Head member={member} />
          <Words member={member} note={note} />
          <Tower member={member} rows={rows} mark={mark} isTerse={layout.sizes.column < 6 * layout.sizes.text} />
          <span class="foot">{details?.foot}</span>
        </div>
        {onChoose && (
          <button type="button" aria-label={label} aria-pressed={name === chosen} onClick={() => onChoose(name)} />
        )}
      </div>
    )
  }
  return (
    <div
      class={`members ${layout.isNarrow ? "narrow" : ""} ${isTight ? "tight" : ""} ${motion_ms === 0 ? "still" : ""}`}
      style={{ ...sizes, "--rows": layout.rows, "--motion": `${motion_ms}ms` }}
    >
      {rows.map(({ first, last }, at) => (
        <span key={at} class="index" style={{ "--at": at }} aria-hidden="true">
          {indexOf(first, last, layout.isNarrow)}
        </span>
      ))}
      {layout.gaps.map((x, i) => (
        <i key={i} class="gap" style={{ left: `${x}px` }} />
      ))}
      {members.map(column)}
      {mark && (
        <p class="count" style={{ "--at": rows.filter(({ last }) => last < mark.index).length }}>
          <span class={layout.isNarrow ? "" : "unseen"}>entry {mark.index}: </span>
          {copiesOf(picture, mark).map(([has, of], i) => (
            <span key={i} class={isMarkSure ? "copies sure" : "copies"}>
              {has} of {of} {isJoint && quorumNames[i]}
            </span>
          ))}
        </p>
      )}
      <Arcs traffic={traffic} layout={layout} />
    </div>
  )
}
