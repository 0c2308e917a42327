// Shows a health check without its arguments. Any of those may be a key, and no list of programs can say which.

import { addressesOf } from "../../core/model/addresses.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { checkOf } from "../../core/model/container-texts.ts"

/** Matches the parts of a shell's word that may contain spaces: escapes, quotes and substitutions. */
const quotedPart = /\\.|'[^']*'|"(?:[^"\\]|\\.)*"|\$\([^()]*\)|`[^`]*`/gs

/** The program that a health check starts first. Undefined unless that is a plain name or path. */
function programOf([kind, first = "", flag = "", script = ""]: ReadonlyArray<string>): string | undefined {
  const isScript = /(?:^|\/)(?:ba|a|da)?sh$/.test(first) && /^-\w*c$/.test(flag)
  const line = (isScript ? script : first).replace(quotedPart, "?")
  const words = kind === "CMD-SHELL" || isScript ? line.trim().split(/[\s;|&]+/) : [first]
  const command = words.findIndex((word) => !/^\w+=/.test(word))
  // After a quote or a substitution that was not understood, the next word may still be part of a value.
  if (words.slice(0, command).some((word) => /['"`({]/.test(word))) return undefined
  return /^(?:[\w.+-]*\/)*([\w.+[-]+)$/.exec(words[command] ?? "")?.[1]
}

/**
 * A health check's program, and the host and port that it connects to, as in "curl localhost:8080". `isService` says
 * whether a word is the name of a service. Undefined if the container has no health check.
 */
export function summarizeCheck(container: ContainerSpec, isService: (name: string) => boolean): string | undefined {
  const command = checkOf(container)
  if (command === "") return undefined
  // The login of a URL may contain any character, and would then look like a host.
  const Test = ["CMD-SHELL", command.replace(/:\/\/\S*@/g, "://")]
  const [address] = addressesOf({ Healthcheck: { Test } }, { has: isService })
  const target = address && `${address.host}${address.port === undefined ? "" : `:${address.port}`}`
  return [programOf(container.Healthcheck?.Test ?? []) ?? "a script", target].filter(Boolean).join(" ")
}
