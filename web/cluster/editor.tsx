import { useRef, useState } from "preact/hooks"
import type { Orchestrator } from "../../core/model/differences.ts"
import type { Files } from "../platform/files.ts"
import { stackFile } from "./example.ts"

/** The orchestrators that a rehearsal can test. */
export const targets: Readonly<Record<Orchestrator, string>> = { swarm: "Docker Swarm", drydock: "Drydock" }

interface EditorProps {
  readonly files: Files
  readonly isOpen: boolean
  readonly onEdit: (changed: Files) => void
  /** Undefined for a cluster elsewhere: only the one in the page takes a deployment with one click. */
  readonly onDeploy: (() => void) | undefined
  readonly target: Orchestrator
  readonly onTarget: (target: Orchestrator) => void
  readonly onRehearse: () => void
}

/** The files that the terminal sees. Each key saves. */
export function Editor({ files, isOpen, onEdit, onDeploy, target, onTarget, onRehearse }: EditorProps) {
  const names = Object.keys(files)
  const [chosen, choose] = useState("")
  const numbers = useRef<HTMLDivElement>(null)
  const name = names.includes(chosen) ? chosen : (names.find((one) => !one.startsWith(".")) ?? stackFile)
  const text = files[name] ?? ""
  const hasOnlyComments = !/^\s*[^#\s]/m.test(text)
  return (
    <details class="panel editor" open={isOpen}>
      <summary>{names.length > 1 ? "Files" : name}</summary>
      <div class="numbered">
        <div
          class="numbers"
          ref={numbers}
          aria-hidden="true"
          data-lines={text
            .split("\n")
            .map((_, i) => i + 1)
            .join("\n")}
        />
        <textarea
          aria-label={name}
          spellcheck={false}
          autocapitalize="off"
          value={text}
          onInput={({ currentTarget }) => onEdit({ [name]: currentTarget.value })}
          onScroll={({ currentTarget }) => numbers.current?.scrollTo(0, currentTarget.scrollTop)}
        />
      </div>
      <div class="buttons">
        {names.length > 1 && (
          <select aria-label="File" value={name} onChange={({ currentTarget }) => choose(currentTarget.value)}>
            {names.map((one) => (
              <option key={one}>{one}</option>
            ))}
          </select>
        )}
        {name === stackFile && (
          <>
            {onDeploy && (
              <button type="button" class="main" disabled={hasOnlyComments} onClick={onDeploy}>
                Deploy
              </button>
            )}
            <button
              type="button"
              title="Tests the stack against failures, and reports what goes wrong"
              disabled={hasOnlyComments}
              onClick={onRehearse}
            >
              Rehearse
            </button>
            <select
              aria-label="Orchestrator to rehearse"
              value={target}
              onChange={({ currentTarget }) => onTarget(currentTarget.value as Orchestrator)}
            >
              {Object.entries(targets).map(([value, title]) => (
                <option key={value} value={value}>
                  on {title}
                </option>
              ))}
            </select>
          </>
        )}
      </div>
    </details>
  )
}
