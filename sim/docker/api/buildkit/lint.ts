import type { Dockerfile, Stage } from "../build/dockerfile.ts"
import type { Instruction } from "../build/instruction.ts"
import { splitWords } from "../build/words.ts"

/** A lint warning: something that is valid in a Dockerfile, but probably a mistake. */
export interface Warning {
  readonly rule: string
  readonly description: string
  readonly message: string
  readonly lines: readonly [number, number]
}

const descriptions = {
  StageNameCasing: "Stage names should be lowercase",
  FromAsCasing: "The 'as' keyword should match the case of the 'from' keyword",
  ConsistentInstructionCasing: "All commands within the Dockerfile should use the same casing (either upper or lower)",
  DuplicateStageName: "Stage names should be unique",
  JSONArgsRecommended:
    "JSON arguments recommended for ENTRYPOINT/CMD to prevent unintended behavior related to OS signals",
  MaintainerDeprecated: "The MAINTAINER instruction is deprecated, use a label instead to define an image author",
  WorkdirRelativePath:
    "Relative workdir without an absolute workdir declared within the build can have unexpected results if the base image changes",
  MultipleInstructionsDisallowed: "Multiple instructions of the same type should not be used in the same stage",
  LegacyKeyValueFormat: "Legacy key/value format with whitespace separator should not be used",
  SecretsUsedInArgOrEnv: "Sensitive data should not be used in the ARG or ENV commands",
} as const

/** Where the rule is explained. */
export const ruleUrl = (rule: string): string =>
  `https://docs.docker.com/go/dockerfile/rule/${rule
    .replace(/([a-z])([A-Z])|([A-Z])([A-Z][a-z])/g, "$1$3-$2$4")
    .toLowerCase()}/`

const secret = /(^|_)(apikey|auth|credentials?|key|password|pword|passwd|secret|token)(_|$)/i
const harmless = /(^|_)(public|file|version)(_|$)/i

/**
 * Checks a Dockerfile as BuildKit does. Rules about single instructions apply only to `needed`, the stages that are
 * built.
 */
export function lint({ args, stages }: Dockerfile, needed: ReadonlyArray<Stage> = stages): ReadonlyArray<Warning> {
  const found: Array<Warning> = []
  const warn = (rule: keyof typeof descriptions, { line, end }: Instruction, message: string): void =>
    void found.push({ rule, description: descriptions[rule], message, lines: [line, end] })
  const all = [...args, ...stages.flatMap(({ from, instructions }) => [from, ...instructions])]
  const words = all.map(({ source }) => source.replace(/\s.*$/s, ""))
  const isLower = words.filter((word) => word === word.toLowerCase()).length > words.length / 2
  for (const [at, instruction] of all.entries()) {
    const word = words[at] ?? ""
    const should = isLower ? "lowercase" : "uppercase"
    if (word !== (isLower ? word.toLowerCase() : word.toUpperCase())) {
      const message = `Command '${word}' should match the case of the command majority (${should})`
      warn("ConsistentInstructionCasing", instruction, message)
    }
  }
  const names = new Set<string>()
  for (const { from } of stages) {
    const [, , as = "", name = ""] = from.source.split(/\s+/).filter((word) => !word.startsWith("--"))
    if (name === "") continue
    const keyword = from.source.replace(/\s.*$/s, "")
    if ((as === as.toLowerCase()) !== (keyword === keyword.toLowerCase()))
      warn("FromAsCasing", from, `'${as}' and '${keyword}' keywords' casing do not match`)
    if (name !== name.toLowerCase()) warn("StageNameCasing", from, `Stage name '${name}' should be lowercase`)
    if (names.has(name.toLowerCase()))
      warn("DuplicateStageName", from, `Duplicate stage name ${JSON.stringify(name)}, stage names should be unique`)
    names.add(name.toLowerCase())
  }
  for (const stage of needed) checkStage(stage, warn)
  return found
}

function checkStage(
  { instructions }: Stage,
  warn: (rule: keyof typeof descriptions, at: Instruction, message: string) => void,
): void {
  const last = new Map<string, Instruction>()
  let hasWorkdir = false
  let hasShell = false
  for (const instruction of instructions) {
    const { name, text, json } = instruction
    if (name === "MAINTAINER")
      warn("MaintainerDeprecated", instruction, "Maintainer instruction is deprecated in favor of using label")
    if (/^(ENV|LABEL)$/.test(name) && !splitWords(text)[0]?.includes("=")) {
      const message = `"${name} key=value" should be used instead of legacy "${name} key value" format`
      warn("LegacyKeyValueFormat", instruction, message)
    }
    if (/^(ENV|ARG)$/.test(name))
      for (const key of splitWords(text).map((word) => word.replace(/=.*$/s, "")))
        if (secret.test(key) && !harmless.test(key)) {
          const message = `Do not use ARG or ENV instructions for sensitive data (${name} ${JSON.stringify(key)})`
          warn("SecretsUsedInArgOrEnv", instruction, message)
        }
    if (name === "WORKDIR" && !hasWorkdir && !text.startsWith("/")) {
      const message = `Relative workdir ${JSON.stringify(text)} can have unexpected results if the base image changes`
      warn("WorkdirRelativePath", instruction, message)
    }
    hasWorkdir ||= name === "WORKDIR"
    hasShell ||= name === "SHELL"
    if (!/^(CMD|ENTRYPOINT|HEALTHCHECK)$/.test(name)) continue
    if (name !== "HEALTHCHECK" && json === undefined && !hasShell) {
      const message = `JSON arguments recommended for ${name} to prevent unintended behavior related to OS signals`
      warn("JSONArgsRecommended", instruction, message)
    }
    const before = last.get(name)
    if (before) {
      const message = `Multiple ${name} instructions should not be used in the same stage because only the last one will be used`
      warn("MultipleInstructionsDisallowed", before, message)
    }
    last.set(name, instruction)
  }
}

/** The answer to `docker build --check`. */
export const lintReport = (file: { readonly name: string; readonly text: string }, warnings: ReadonlyArray<Warning>) =>
  JSON.stringify({
    warnings: warnings.map(({ rule, description, message, lines: [start, end] }) => ({
      ruleName: rule,
      description,
      url: ruleUrl(rule),
      detail: message,
      location: { ranges: [{ start: { line: start }, end: { line: end } }] },
    })),
    sources: [{ filename: file.name, data: Buffer.from(file.text).toString("base64"), language: "Dockerfile" }],
  })
