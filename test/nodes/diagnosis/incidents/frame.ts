import { fetchStatus } from "../../../../cli/watch/fetch.ts"
import { liveScreen } from "../../../../cli/watch/live.ts"
import { fakeIo } from "../../../cli/watch/fake-terminal.ts"
import type { SurveyedShop } from "./surveyed-shop.ts"

export type Frame = ReadonlyArray<string>

/** A request that has had no answer after so many polls waits for a node that is down. */
const polls_max = 10

/** What `drydock watch` shows at 80x24 before any key, once its requests have been answered. */
export async function firstFrame(shop: SurveyedShop): Promise<Frame> {
  const engine = shop.engine()
  // Managers collect some facts only after a screen has asked.
  await fetchStatus(engine, "manager1", true)
  shop.cluster.run("2s")
  const latest = await fetchStatus(engine, "manager1", true)

  let open = 0
  shop.intercept = (_, send) => {
    open++
    return send().finally(() => open--)
  }

  const io = fakeIo({ columns: 80, rows: 24 })
  let polls = 0
  let quietPolls = 0
  const status = () => {
    quietPolls = open === 0 ? quietPolls + 1 : 0
    if (quietPolls === 4 || ++polls === polls_max) screen.stop()
    return latest
  }
  const screen = await liveScreen({ status, engine: { client: () => engine, remote: false } }, io)
  await screen.done
  shop.intercept = undefined
  return io.stdout.screen.lines()
}

/** A subject, its cause and the evidence may have a line each. */
const passage_lines = 3

/** Whether one passage of the frame has all the facts. */
export function names(frame: Frame, facts: ReadonlyArray<RegExp>): boolean {
  const lines = frame.map((line) => line.replaceAll("│", " "))
  const passages = lines.map((_, first) => lines.slice(first, first + passage_lines).join("\n"))
  return passages.some((passage) => facts.every((fact) => fact.test(passage)))
}

/** The arguments of each `drydock ...`, up to the end of its line or the border of its box. */
export const commandsIn = (frame: Frame): ReadonlyArray<string> =>
  frame.flatMap((line) => /(?:^|[\s│])drydock ([a-z-][^│]*)/.exec(line)?.[1]?.trim() ?? [])
