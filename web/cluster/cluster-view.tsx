import type { VNode } from "preact"
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks"
import type { Orchestrator } from "../../core/model/differences.ts"
import { drydockVersion } from "../../core/version.ts"
import votingApp from "../../examples/voting-app.yml?raw"
import { releaseNames } from "../../sim/session/run.ts"
import type { DashboardProps } from "../dashboard/dashboard.tsx"
import { goToStep, holdsTime, isDone } from "../lessons/lesson.ts"
import { LessonPanel } from "../lessons/lesson-panel.tsx"
import { storyAddress } from "../page/address.ts"
import { Frame, isEmbedded, Refusal } from "../page/frame.tsx"
import type { Scene } from "../simulation/scene.ts"
import { Terminal } from "../terminal/terminal.tsx"
import { Editor } from "./editor.tsx"
import { deployLine, stackFile, stackName } from "./example.ts"
import { Findings, Played } from "./findings.tsx"
import { Headline } from "./headline.tsx"
import { HostActions } from "./host-actions.tsx"
import { Hosts } from "./hosts.tsx"
import { ShareRun } from "./share-run.tsx"
import { Timeline } from "./timeline.tsx"
import { type ClusterSource, useCluster } from "./use-cluster.ts"
import { Warnings } from "./warnings.tsx"

/** A cluster on the stage, and beside it the desk: a lesson, the terminal and the files. */
export function ClusterView(source: ClusterSource) {
  const { lesson } = source
  const {
    client,
    commandLine,
    scene: present,
    opened,
    setOpened,
    files,
    edit,
    found,
    progress,
    setProgress,
    startAnew,
  } = useCluster(source)
  const [past, setPast] = useState<Scene>()
  const [chosen, choose] = useState<string>()
  const [target, setTarget] = useState<Orchestrator>("swarm")
  const [outage, setOutage] = useState<string>()
  useLayoutEffect(() => client.on("outage", setOutage), [])
  const { run } = source.visit
  const [real, setReal] = useState<{ readonly Dashboard: (props: DashboardProps) => VNode }>()
  // Loaded on demand: the teaching page does not need it.
  useEffect(
    () => void (present?.facts && import("../dashboard/dashboard.tsx").then(setReal, setOpened)),
    [present?.facts === undefined],
  )
  const tools = useMemo(
    () =>
      run && (
        <>
          <ShareRun client={client} isLesson={lesson !== undefined} />
          <button type="button" onClick={() => startAnew()}>
            Reset
          </button>
          {!lesson && (
            <a class="button wide" href={storyAddress("why")}>
              Learn Raft
            </a>
          )}
        </>
      ),
    [],
  )
  const otherWay =
    run?.program === drydockVersion
      ? "This replay differs from the original run."
      : `This run was recorded with drydock ${releaseNames(run?.program ?? "")}, and its replay in ${drydockVersion} differs.`
  if (opened instanceof Error || opened === "other")
    return (
      <Refusal reason={opened === "other" ? otherWay : `This cluster cannot be shown: ${opened.message}.`}>
        <button type="button" onClick={() => startAnew()}>
          Reset
        </button>{" "}
        {opened === "other" && (
          <button type="button" onClick={() => setOpened("redone")}>
            Show the replay anyway
          </button>
        )}
      </Refusal>
    )
  const title = lesson?.title ?? (run ? "Try anything: nothing leaves your browser." : "Your cluster")
  if (present === undefined || opened === undefined || (present.facts && real === undefined))
    return (
      <Frame hasTerminal title={title}>
        <main class="sentence" aria-live="polite">
          {outage
            ? `✗ no manager answers: ${outage}. Trying again …`
            : run
              ? "Starting the machines …"
              : "Connecting to the cluster …"}
        </main>
      </Frame>
    )
  const scene = past ?? present
  const warning = present.trouble
    ? `The cluster does not answer: ${present.trouble}`
    : opened === "redone" && `${otherWay} This is the result of repeating its commands.`
  const enter = (line: string) => {
    setPast(undefined)
    commandLine.enter(line, false)
  }
  if (present.facts && real)
    return (
      <real.Dashboard scene={present} facts={present.facts} client={client} onCommand={enter}>
        <Terminal commandLine={commandLine} isPaused={false} />
      </real.Dashboard>
    )
  const play = (finding?: number) => {
    setPast(undefined)
    return client.call("play", finding)
  }
  // The editor belongs to the user's cluster, and not to one on which a finding is played.
  const deploy = async () => {
    if (present.played) await play()
    // If the shell cannot be loaded, the command says so.
    const replaces = await client.call("isExampleInTheWay", votingApp).catch(() => false)
    enter(replaces ? `docker stack rm ${stackName} && ${deployLine}` : deployLine)
  }
  const rehearse = async (as: Orchestrator) => {
    setTarget(as)
    if (present.played) await play()
    enter(`drydock rehearse --as ${as} ${stackFile}`)
  }
  // In a step that holds the clock, time goes on only with the lesson.
  const isHeld = lesson !== undefined && holdsTime(lesson, progress) && !present.played
  const goOn =
    isHeld && isDone(lesson, present, progress)
      ? () => setProgress(goToStep(lesson, present, progress, progress.at + 1))
      : undefined
  return (
    <Frame hasTerminal title={title} tools={tools}>
      <main class={`cluster ${scene.managers.length > 0 ? "" : "no-swarm"} ${lesson ? "taught" : ""}`}>
        <section class="stage" aria-label="The cluster">
          {warning && (
            <p class="panel warning" role="alert">
              {warning}
            </p>
          )}
          {isEmbedded && <Warnings warnings={run?.warnings} />}
          {present.played && <Played finding={present.played} onBack={play} />}
          <Headline
            scene={scene}
            isPast={past !== undefined}
            step={lesson?.steps[progress.at]}
            welcomes={run !== undefined && !lesson && !present.played}
            onCommand={enter}
          />
          <Hosts scene={scene} chosen={chosen} onChoose={choose} />
          <HostActions name={chosen} scene={present} onCommand={enter} />
          {present.speed !== undefined && (
            <Timeline present={present} past={past} client={client} onPast={setPast} isHeld={isHeld} onGoOn={goOn} />
          )}
        </section>
        <section class="desk" aria-label="Commands">
          {!isEmbedded && <Warnings warnings={run?.warnings} />}
          {lesson && (
            <LessonPanel
              lesson={lesson}
              scene={present}
              progress={progress}
              onGo={setProgress}
              onRestart={startAnew}
              onCommand={enter}
              commandLine={commandLine}
              onGoal={(goal) => client.call("setGoal", goal).catch(setOpened)}
              onClock={(settings) => client.call("setClock", settings)}
            />
          )}
          <Terminal commandLine={commandLine} isPaused={present.speed === 0} isHeld={isHeld} />
          <Findings found={found} played={present.played} onPlay={play} target={target} onRehearse={rehearse} />
          <Editor
            files={files}
            isOpen={lesson ? lesson.steps[progress.at]?.showsFiles === true : found.length === 0 && run !== undefined}
            onEdit={edit}
            onDeploy={run && deploy}
            target={target}
            onTarget={setTarget}
            onRehearse={() => rehearse(target)}
          />
          {!lesson && <Events scene={scene} />}
        </section>
      </main>
    </Frame>
  )
}

const Events = ({ scene: { events, started, played } }: { readonly scene: Scene }) => (
  <details class="panel events" open={played !== undefined}>
    <summary>Events</summary>
    <ol>
      {events.map(({ at, text }, i) => (
        <li key={i}>
          <span class="faint">{((at - started) / 1_000).toFixed(1)} s</span> {text}
        </li>
      ))}
    </ol>
  </details>
)
