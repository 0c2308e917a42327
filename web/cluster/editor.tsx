import { useState } from "preact/hooks"
import type { Files } from "../platform/files.ts"

export const stackFile = "docker-stack.yml"
/** The editor shows the whole stack, so services that are no longer in the file are removed. */
export const deployLine = `docker stack deploy -d --prune -c ${stackFile} shop`

interface EditorProps {
  readonly files: Files
  readonly isOpen: boolean
  /** Only the cluster in the page takes a deployment with one click. */
  readonly offersDeploy: boolean
  readonly onEdit: (changed: Files) => void
  readonly onCommand: (line: string) => void
}

/** The files that the terminal sees. Each key saves. */
export function Editor({ files, isOpen, offersDeploy, onEdit, onCommand }: EditorProps) {
  const names = Object.keys(files)
  const [chosen, choose] = useState("")
  const name = names.includes(chosen) ? chosen : (names.find((one) => !one.startsWith(".")) ?? stackFile)
  return (
    <details class="panel editor" open={isOpen}>
      <summary>{names.length > 1 ? "Files" : name}</summary>
      <textarea
        aria-label={name}
        spellcheck={false}
        autocapitalize="off"
        value={files[name] ?? ""}
        onInput={({ currentTarget }) => onEdit({ [name]: currentTarget.value })}
      />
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
            {offersDeploy && (
              <button type="button" class="main" onClick={() => onCommand(deployLine)}>
                Deploy
              </button>
            )}
            <button
              type="button"
              title="Tests the stack against failures, and reports what goes wrong"
              onClick={() => onCommand(`drydock rehearse ${stackFile}`)}
            >
              Rehearse
            </button>
          </>
        )}
      </div>
    </details>
  )
}
