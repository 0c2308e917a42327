import type { Row } from "./layout.ts"
import type { LogEntry, Member } from "./picture.ts"

/** The class that gives a term its colour. */
export const termClass = (term = 0): string => (term === 0 ? "t0" : `t${((term - 1) % 8) + 1}`)

/** "manager2" is "M2". */
const initials = (name: string): string =>
  `${name.charAt(0).toUpperCase()}${/\d{1,2}$/.exec(name)?.[0] ?? name.slice(1).slice(-1)}`

/** A member's name in the ring of its election timeout, and a candidate's votes. */
export const Head = ({ member: { name, timer = 0, votes } }: { readonly member: Member }) => (
  <span class="head">
    <svg viewBox="0 0 100 100" aria-hidden="true">
      <circle class="disc" cx="50" cy="50" r="46" />
      <circle class="timer" cx="50" cy="50" r="46" pathLength={1} style={{ strokeDashoffset: `${1 - timer}px` }} />
    </svg>
    <b>{initials(name)}</b>
    {votes && (
      <span class="votes">
        {Array.from({ length: votes.needed }, (_, i) => (
          <i key={i} class={i < votes.granted ? "sure" : ""} />
        ))}
      </span>
    )}
  </span>
)

interface WordsProps {
  readonly member: Member
  readonly note: string | undefined
}

export const Words = ({ member: { role, term, votedFor }, note }: WordsProps) => (
  <span class="words">
    {note && <span class="note">{note}</span>}
    <b>{votedFor ? `voted ${votedFor}` : role}</b>
    {term !== undefined && (
      <span>
        term <i class="term">{term}</i>
      </span>
    )}
  </span>
)

const pointerSigns = { tried: "✗", fits: "✓", next: "›" } as const

interface TowerProps {
  readonly member: Member
  readonly rows: ReadonlyArray<Row>
  readonly mark: LogEntry | undefined
  /** There is no room for a word beside a count or a term. */
  readonly isTerse: boolean
}

/** A member's log, from the bottom up. Entries are filled once this member knows that they are committed. */
export function Tower({ member, rows, mark, isTerse }: TowerProps) {
  const { log, lastIndex, commit, snapshot, nextIndexes = [], isMatched } = member
  const rowsBelow = (index: number): number => rows.filter(({ last }) => last < index).length
  const cell = ({ first, last }: Row, at: number) => {
    if (first > lastIndex || last <= (snapshot?.index ?? 0)) return null
    const entry = first === last ? log.find(({ index }) => index === first) : undefined
    const count = Math.min(last, lastIndex) - first + 1
    if (entry === undefined)
      return (
        <span key={`folded ${at}`} class="entry folded" style={{ "--at": at }}>
          {first === last ? "has it" : isTerse ? `+${count}` : `${count} ${at === 0 ? "older" : "more"}`}
        </span>
      )
    const { index, term, text } = entry
    const isMarked = mark?.index === index && mark.term === term
    const looks = `${termClass(term)} ${index <= commit ? "sure" : ""} ${isMarked ? "marked" : ""}`
    return (
      <span key={`${index} ${term}`} class={`entry ${looks}`} style={{ "--at": at }}>
        {term}
        {text && <small>{text}</small>}
      </span>
    )
  }
  return (
    <span class="tower">
      {snapshot && (
        <span
          class={`entry sure snapshot ${termClass(snapshot.term)}`}
          style={{ "--span": rowsBelow(snapshot.index + 1) }}
        >
          <small>snapshot</small>
          <small>{snapshot.text}</small>
        </span>
      )}
      {rows.map(cell)}
      {nextIndexes.map((index, i) => {
        const word = i + 1 < nextIndexes.length ? "tried" : isMatched ? "fits" : "next"
        return (
          <span
            key={index}
            class={`pointer ${word === "tried" ? "" : "sure"} ${isTerse ? "terse" : ""}`}
            title={word}
            style={{ "--at": rowsBelow(index) }}
          >
            {isTerse ? pointerSigns[word] : word}
          </span>
        )
      })}
    </span>
  )
}
