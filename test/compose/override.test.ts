import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { missingBaseError } from "../../compose/override.ts"

const base =
  "services: {web: {image: a}, db: {image: b}}\nvolumes: {data: {}}\nnetworks: {back: {}}\nsecrets: {key: {file: c}}"

const errorFor = (path: string, text: string, baseName: string): string | undefined =>
  missingBaseError(
    [{ path, text }],
    (other) => (other === baseName ? Result.succeed(Buffer.from(base)) : Result.fail("missing")),
    (paths) => paths.join(" "),
  )

it.each([
  ["an image", "compose.prod.yaml", "compose.yaml", "web: {ports: ['80:80']}"],
  ["a service", "prod.yml", "docker-compose.yml", "web: {image: d, depends_on: [db]}"],
  ["a volume", "app/stack.prod.yml", "app/stack.yml", "web: {image: d, volumes: ['data:/data']}"],
  ["a network", "docker-compose-prod.yml", "docker-compose.yml", "web: {image: d, networks: {back: {}}}"],
  ["a secret", "compose.override.yaml", "compose.yaml", "web: {image: d, secrets: [{source: key}]}"],
])("a file that lacks %s of its base is told how to pass both", (_, path, baseName, service) => {
  expect(errorFor(path, `services: {${service}}`, baseName)).toBe(
    `${path} is an override file, and is not complete without ${baseName}. To use both: ${baseName} ${path}`,
  )
})

it.each([
  ["has a mistake of its own", "compose.prod.yaml", "web: {image: d, prots: []}"],
  ["lacks what the base lacks too", "compose.prod.yaml", "cache: {volumes: ['other:/data']}"],
  ["is a project's main file", "docker-compose.yml", "web: {}"],
])("a file that %s keeps its errors", (_, path, service) => {
  expect(errorFor(path, `services: {${service}}`, "compose.yaml")).toBeUndefined()
})
