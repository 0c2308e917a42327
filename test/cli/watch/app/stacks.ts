import { render } from "../../../../cli/watch/app/render.ts"
import { opening, type State } from "../../../../cli/watch/app/state.ts"
import { plainText } from "../../../../cli/watch/text.ts"
import type { ProjectCluster } from "../../stack/project.ts"

export const stacksScreen = (project: ProjectCluster, rows = 24): State =>
  opening({ size: { columns: 100, rows }, unicode: true, status: project.status(), view: "stacks" })

export const screenText = (state: State): string =>
  render(state)
    .map((line) => `${plainText(line).trimEnd()}\n`)
    .join("")
