import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks"
import type { Found } from "../../cli/cli.ts"
import { drydockVersion } from "../../core/version.ts"
import type { Run } from "../../sim/session/run.ts"
import { holdsTime, type Lesson, leaveStep, type Progress } from "../lessons/lesson.ts"
import { lessonAddress } from "../page/address.ts"
import { keepOffline } from "../page/offline.ts"
import type { Files } from "../platform/files.ts"
import { WorkbenchClient } from "../simulation/client.ts"
import type { Fidelity } from "../simulation/page-cluster.ts"
import type { Scene } from "../simulation/scene.ts"
import { changedScene } from "../simulation/scene-changes.ts"
import { CommandLine } from "../terminal/command-line.ts"
import { deployLine } from "./example.ts"
import { keepVisit, type Visit } from "./kept-visit.ts"

export interface ClusterSource {
  /** The address under which the visit is kept. */
  readonly hash: string
  readonly visit: Visit
  /** Of a cluster that runs elsewhere. */
  readonly token?: string
  /** Whether the example is deployed first. */
  readonly deploys?: boolean
  readonly lesson?: Lesson | undefined
}

/** A reload repeats the run. Of the quiet time after the last command, it repeats no more than this. */
const quiet_ms_max = 10 * 60_000

/** Starts a workbench for as long as the view is there, follows what it tells, and keeps the visit for a reload. */
export function useCluster({ hash, visit, token = "", deploys, lesson }: ClusterSource) {
  const [client] = useState(() => new WorkbenchClient())
  const [commandLine] = useState(() => new CommandLine(client, visit.history, visit.exchanges))
  const [scene, setScene] = useState<Scene>()
  const [opened, setOpened] = useState<Fidelity | Error>()
  const [files, setFiles] = useState(visit.files)
  const [found, setFound] = useState<ReadonlyArray<Found>>([])
  const [progress, setProgress] = useState<Progress>(visit.progress ?? { at: 0 })
  const isHeld = lesson !== undefined && holdsTime(lesson, progress)
  const kept = useRef({
    isWanted: true,
    now: 0,
    entries: [] as Run["entries"],
    acts: visit.run?.acts ?? [],
    profile: visit.profile ?? "",
    edits: visit.edits,
  }).current
  if (scene && !scene.played) kept.now = scene.now

  const keep = useRef((): boolean => true)
  keep.current = () => {
    const { isWanted, now, entries, acts, profile, edits } = kept
    const isRedone = opened === "redone"
    if (!visit.run || !isWanted || !(isRedone || opened === "same")) return true
    const { options, program = "", warnings } = visit.run
    const last = entries.at(-1)?.at ?? options.start
    const run = {
      options,
      entries,
      acts,
      warnings,
      program: isRedone ? program : drydockVersion,
      from: Math.max(last, Math.min(now, last + quiet_ms_max)),
    }
    return keepVisit(hash, {
      run,
      isRedone,
      isPaused: scene?.speed === 0 && !isHeld,
      files,
      edits,
      profile,
      progress: lesson && scene ? leaveStep(lesson, scene, progress) : progress,
      history: commandLine.history,
      exchanges: commandLine.kept,
    })
  }

  useLayoutEffect(() => {
    client.on("scene", (change) => setScene((before) => changedScene(before, change)))
    client.on("files", setFiles)
    client.on("found", setFound)
    client.on("profile", (profile) => Object.assign(kept, { profile }))
    client.on("done", ({ entries, acts }) => Object.assign(kept, { entries: [...kept.entries, ...entries], acts }))
    // The steps that a link has asked for cannot be finished without the commands that were dropped.
    commandLine.onInterrupt = () => setProgress((before) => ({ ...before, goal: undefined }))
    const open = async () => {
      void client.call("write", visit.files)
      void client.call("setProfile", kept.profile)
      if (!visit.run) return client.call("connect", token).then(() => setOpened("same"))
      const fidelity = await client.call("start", visit.run, {
        slowsDown: true,
        isHeld,
        isPaused: visit.isPaused === true,
      })
      setOpened(fidelity === "same" && visit.isRedone ? "redone" : fidelity)
      if (deploys) await commandLine.deploy(deployLine)
    }
    open().catch(setOpened)
    window.onpagehide = window.onhashchange = () => keep.current()
    // The browser asks before a run is lost that is too large to be kept.
    window.onbeforeunload = (event) => void (keep.current() || event.preventDefault())
    return () => {
      keep.current()
      window.onpagehide = window.onhashchange = window.onbeforeunload = null
      client.end()
    }
  }, [])

  const isRunning =
    scene !== undefined &&
    (!deploys || (scene.services.length > 0 && scene.services.every(({ done, desired }) => done >= desired)))
  useEffect(() => {
    // Until the example runs, the network is for what that needs.
    if (isRunning && visit.run) void client.call("prepare").then(keepOffline)
  }, [isRunning])

  const edit = (changed: Files) => {
    setFiles({ ...files, ...changed })
    void client.call("write", changed)
  }
  // The steps that the page runs by itself need the lesson's own files.
  const isBehind = progress.at < (progress.goal ?? 0)
  useEffect(() => {
    if (isBehind || kept.edits === undefined) return
    edit(kept.edits)
    kept.edits = undefined
  }, [isBehind])
  /** Forgets the visit. A lesson starts again at `step`, which counts from 1. */
  const startAnew = (step?: number) => {
    kept.isWanted = false
    keepVisit(hash, undefined)
    if (lesson) history.replaceState(null, "", lessonAddress(lesson.name, step))
    location.reload()
  }
  return { client, commandLine, scene, opened, setOpened, files, edit, found, progress, setProgress, startAnew }
}
