import { type Block, parseScript } from "../../raft/testing/index.ts"
import type { Needs } from "../stage/layout.ts"
import type { LogEntry, Picture } from "../stage/picture.ts"
import { type Frame, Recorder } from "./recorder.ts"

/** A script of docs/concepts/raft.md, played by real Raft members. */
export interface Story {
  readonly title: string
  readonly steps: ReadonlyArray<StoryStep>
  readonly needs: Needs
}

export interface StoryStep {
  readonly text: string
  readonly question?: Question
  /** The entry whose copies are counted. */
  readonly mark?: LogEntry
  readonly start: Picture
  readonly frames: ReadonlyArray<Frame>
  readonly end: Picture
}

export interface Question {
  /** Members can be chosen, too, if one of them is a right answer. */
  readonly choices: ReadonlyArray<string>
  readonly answers: ReadonlyArray<string>
}

/** Figure 7 has so many; longer logs are folded. */
const rows_max = 12
const keyed = /^(Choices|Answer|Mark|Next|Client): (.*)$/

/** The scripts that a story consists of: after a line `# ---` it begins anew, with another group. */
export const partsOf = (text: string): ReadonlyArray<ReadonlyArray<Block>> =>
  text
    .replace(/^.*\n/, "")
    .split(/^# ---\r?$/m)
    .map((part) => {
      const parsed = parseScript("story", part)
      if (!parsed.ok) throw new Error(parsed.error.message)
      return parsed.script.blocks
    })

/** Plays a script. Its first line is the title, and each block with a comment is a step: see README.md. Throws what is wrong with it. */
export function playStory(text: string): Story {
  const title = /^\uFEFF?# (.*)/.exec(text)?.[1] ?? ""
  const steps = partsOf(text).flatMap((blocks) => stepsOf(blocks, title))
  const pictures = steps.flatMap(({ start, frames, end }) => [start, ...frames.map(({ picture }) => picture), end])
  const members = pictures.flatMap((picture) => picture.members)
  return {
    title,
    steps,
    needs: {
      rows: Math.min(rows_max, Math.max(1, ...members.map(({ lastIndex }) => lastIndex))),
      lines: pictures.some(({ quorums }) => quorums.length > 1) ? 3 : 2,
      hasClients: members.some(({ client }) => client),
    },
  }
}

function stepsOf(blocks: ReadonlyArray<Block>, title: string): ReadonlyArray<StoryStep> {
  const recorder = new Recorder()
  const steps: StoryStep[] = []
  for (const { source, commands } of blocks) {
    const comments = source.flatMap((line) => /^# (.+)/.exec(line)?.[1] ?? [])
    const values = (key: string): ReadonlyArray<string> =>
      comments.flatMap((line) => (line.startsWith(`${key}: `) ? line.slice(key.length + 2).split(" | ") : []))
    const text = comments.filter((line) => !keyed.test(line)).join(" ")
    const before = recorder.picture
    const frames = recorder.record(
      commands.map(({ words }) => words),
      { followed: values("Next")[0], visited: values("Client")[0] },
    )
    const end = recorder.picture
    const previous = steps.at(-1)
    if (text === "") {
      // Without words, it sets the scene, or goes on with the step before it.
      if (previous) steps.splice(-1, 1, { ...previous, frames: [...previous.frames, ...frames], end })
      continue
    }
    const [index, term] = values("Mark")[0]?.split("/").map(Number) ?? []
    const answers = values("Answer")
    steps.push({
      text,
      ...(answers.length > 0 && { question: { answers, choices: values("Choices") } }),
      ...(index && term ? { mark: { index, term } } : {}),
      start: before,
      frames,
      end,
    })
  }
  return steps.length > 0 ? steps : [{ text: title, start: recorder.picture, frames: [], end: recorder.picture }]
}
