import type { Redirection, WordPart } from "unbash"
import { SystemError } from "../../docker/files/error.ts"
import { openStream } from "../../docker/http/stream.ts"
import { connectTo } from "../../docker/kernel/connect.ts"
import { TextFile } from "../../docker/kernel/open-file.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { NotSimulated } from "../tools/refusal.ts"
import { type ExpansionScope, expandParts, expandText } from "./expansion.ts"

/** A file could not be opened; the message is a shell's. */
export class RedirectionError extends Error {}

interface RedirectionScope extends ExpansionScope {
  readonly process: Process
  readonly bash: boolean
}

/** Changes a descriptor of a shell as a redirection says. Errors: RedirectionError. */
export function* redirect(redirect: Redirection, shell: RedirectionScope): Run<void> {
  let opening = { path: "", writes: false }
  const { process } = shell
  try {
    if (redirect.descriptor && redirect.descriptor.type !== "FileDescriptor")
      throw new NotSimulated("{name} redirections")
    const given = redirect.descriptor?.value
    if (redirect.type === "HereDoc") {
      const { body, delimiter } = redirect
      const parts = delimiter?.quoted ? undefined : body.parts
      const plain = (text: string): string => (redirect.operator === "<<-" ? text.replace(/^\t+/gm, "") : text)
      const text = parts
        ? yield* expandParts(redirect.operator === "<<-" ? withoutTabs(parts) : parts, shell)
        : plain(body.text)
      return process.setDescriptor(given ?? 0, new TextFile(text))
    }
    const target = redirect.target ? yield* expandText(redirect.target, shell) : ""
    if (redirect.type === "HereString") return process.setDescriptor(given ?? 0, new TextFile(`${target}\n`))
    const { operator } = redirect
    const reads = operator.startsWith("<")
    const fd = given ?? (reads ? 0 : 1)
    if (operator.endsWith("&") && /^(\d+|-)$/.test(target)) {
      opening = { path: target, writes: false }
      return process.setDescriptor(fd, target === "-" ? undefined : process.descriptor(Number(target)))
    }
    opening = { path: target, writes: !reads }
    const [, host, port] = (shell.bash && /^\/dev\/tcp\/([^/]+)\/(\d+)$/.exec(target)) || []
    const connection = host === undefined ? undefined : yield* connectTo(process, host, Number(port))
    if (connection?.error) throw new RedirectionError(`${target}: ${connection.error}`)
    if (!connection && !target.startsWith("/dev/") && operator === "<>") throw new NotSimulated("<> with a file")
    if (shell.bash && target.startsWith("/dev/udp/")) throw new NotSimulated("UDP")
    const file = connection
      ? openStream(connection)
      : process.open(target, operator.includes(">>") ? "append" : reads && operator !== "<>" ? "read" : "write")
    process.setDescriptor(fd, file)
    if (operator.startsWith("&") || operator === ">&") process.setDescriptor(2, file)
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    throw new RedirectionError(redirectError(error, opening, shell.bash))
  }
}

/** The parts of a here-document that may be indented. */
const withoutTabs = (parts: ReadonlyArray<WordPart>): ReadonlyArray<WordPart> =>
  parts.map((part, at) =>
    part.type === "Literal" ? { ...part, value: part.value.replace(at === 0 ? /(^|\n)\t+/g : /(\n)\t+/g, "$1") } : part,
  )

function redirectError(
  { code, message }: SystemError,
  { path, writes }: { path: string; writes: boolean },
  bash: boolean,
): string {
  if (bash || code === "EBADF") return `${path}: ${message}`
  if (!writes) return `can't open ${path}: ${code === "ENOENT" ? "no such file" : message}`
  return `can't create ${path}: ${code === "ENOENT" ? "nonexistent directory" : message}`
}
