import type { Fault, Scene } from "./fault.ts"

/** The longest election timeout. */
const election_ms_max = 20_000

/** Hits each new leader with one of these faults, which lasts until the next one has served its clients for a moment. */
export const deposeEachLeader = (faults: ReadonlyArray<Fault>): Fault => ({
  name: "depose each new leader",
  weight: 3,
  isAlone: true,
  async play(scene) {
    for (let left = scene.random.range(3, 15); left > 0 && !scene.signal.aborted; left--)
      await depose(scene.random.pick(faults), scene)
  },
})

async function depose(fault: Fault | undefined, scene: Scene): Promise<void> {
  const { logs, random, wait, note } = scene
  const { leader, term } = logs
  if (!fault || !leader) return

  const untilReplaced = async (): Promise<boolean> => {
    await wait(election_ms_max, () => logs.term > term)
    return await wait(random.range(100, 800))
  }
  note(fault.name, leader)
  await fault.play({ ...scene, node: leader, wait: untilReplaced })
  await untilReplaced()
}
