import { shellWord } from "../../core/shell-word.ts"
import { quorumOf } from "../../nodes/protocol/quorum.ts"
import type { LessonStep } from "../lessons/lesson.ts"
import { lessonAddress } from "../page/address.ts"
import type { Scene } from "../simulation/scene.ts"
import { narration } from "./narration.ts"

interface HeadlineProps {
  readonly scene: Scene
  readonly isPast: boolean
  readonly step: LessonStep | undefined
  /** The page's own cluster, outside a lesson: a visitor's first screen. */
  readonly welcomes: boolean
  readonly onCommand: (line: string) => void
}

/** The sentence above the stage, and for a new visitor the two things to do first. */
export function Headline({ scene, isPast, step, welcomes, onCommand }: HeadlineProps) {
  const { leader } = quorumOf(scene)
  return (
    <div class="headline">
      <p class="sentence" aria-live="polite">
        {isPast && <b>As it was: </b>}
        {(isPast ? undefined : step?.headline) ?? narration(scene, welcomes)}
      </p>
      {welcomes && (
        <div class="buttons">
          <button
            type="button"
            class="main"
            disabled={leader === undefined || isPast}
            onClick={() => leader && onCommand(`drydock machine crash ${shellWord(leader.name)}`)}
          >
            Crash the leader
          </button>
          <a class="button onward" href={lessonAddress("containers")}>
            Learn Docker
          </a>
        </div>
      )}
    </div>
  )
}
