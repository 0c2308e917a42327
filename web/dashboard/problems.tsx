import { shownLine } from "../../core/shown-text.ts"
import { describeLastResort, evidenceOf, type Problem, stepsOf } from "../../nodes/protocol/problem.ts"
import type { Facts } from "./facts.ts"

interface ProblemsProps {
  readonly facts: Facts
  /** Undefined while no manager answers. */
  readonly onCommand: ((line: string) => void) | undefined
}

export const Problems = ({ facts, onCommand }: ProblemsProps) => (
  <section class="panel problems" aria-label="Problems">
    <h2>Problems: {facts.problemCount}</h2>
    {facts.problems.map((problem) => (
      <ProblemEntry key={problem.ID} problem={problem} onCommand={onCommand} />
    ))}
  </section>
)

/** A last resort has no button: it has to be typed. */
function ProblemEntry({ problem, onCommand }: { readonly problem: Problem } & Pick<ProblemsProps, "onCommand">) {
  const { Level, Cause, LastResort } = problem
  const [first, ...others] = evidenceOf(problem)
  const more = LastResort ? [...others, describeLastResort(LastResort)] : others
  return (
    <article>
      <p class={`strong ${Level === "failure" ? "bad" : "warn"}`}>{shownLine(Cause)}</p>
      {first !== undefined && <p>{shownLine(first)}</p>}
      {stepsOf(problem).map(({ label, text }, i) =>
        label === "run" ? (
          <p key={i}>
            <code>{text}</code>{" "}
            <button type="button" disabled={onCommand === undefined} onClick={() => onCommand?.(text)}>
              Repair
            </button>
          </p>
        ) : (
          <p key={i}>
            <span class="faint">{label}:</span> {shownLine(text)}
          </p>
        ),
      )}
      {more.length > 0 && (
        <details class="faint">
          <summary>More evidence</summary>
          {more.map((line, i) => (
            <p key={i}>{shownLine(line)}</p>
          ))}
        </details>
      )}
    </article>
  )
}
