// Stacks that a model wrote without sight of the simulator. Each is a folder in fixtures/, and its first line says what to expect.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { parse } from "yaml"
import type { Sample, Stack } from "./stacks.ts"

const fixtures = "testbed/fidelity/fixtures"

function readSample(name: string, index: number): Sample {
  const folder = join(fixtures, name)
  const text = readFileSync(join(folder, "compose.yaml"), "utf8")

  // All stacks share a node, so each needs its own port. Compose reads a mode such as 0400 as YAML 1.1 does.
  const port = text.includes('"8080:') ? 9000 + index : undefined
  const { services, ...sections }: { services: Stack } = parse(text.replace('"8080:', `"${port}:`), { version: "1.1" })

  // A crash loop has to end, or the verdict would depend on the moment at which it is read.
  const limited = Object.entries(services).map(([key, service]) => [
    key,
    { ...service, deploy: { ...service.deploy, restart_policy: { max_attempts: 2 } } },
  ])
  const isCorrect = text.startsWith("# Correct")
  return { name, services: Object.fromEntries(limited), port, isCorrect, project: { folder, sections } }
}

export const blindStacks = readdirSync(fixtures).sort().map(readSample)
