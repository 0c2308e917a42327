import { expect, it } from "vitest"
import { buildKitFeature } from "../../../client/compose/images/bake.ts"
import { drydock } from "../../cli/helper.ts"

async function printed(stdin: string, ...more: ReadonlyArray<string>): Promise<Readonly<Record<string, object>>> {
  const { stdout } = await drydock(["compose", "-f", "-", "build", "--print", ...more], {}, { stdin, cwd: "/shop" })
  return JSON.parse(stdout).target
}

const file = `
services:
  base: { image: "base:1", build: . }
  web:
    build:
      context: src
      target: last
      args: { A: 1, B: }
      additional_contexts: { from: "service:base", docs: ../docs }
      secrets: [word, { source: token, target: api }]
      ssh: [default]
      cache_to: ["type=inline"]
      no_cache_filter: [first]
      platforms: [linux/amd64, linux/arm64]
      privileged: true
      ulimits: { nofile: { soft: 10, hard: 20 }, nproc: 5 }
      tags: ["web:2"]
secrets: { word: { file: word.txt }, token: { environment: TOKEN } }
`

it("every key of a build reaches buildx", async () => {
  const { base, web } = await printed(file, "--build-arg", "C=3", "--sbom", "true", "web")
  expect(base).toMatchObject({ tags: ["base:1"] })
  expect(web).toEqual({
    context: "/shop/src",
    dockerfile: "/shop/src/Dockerfile",
    tags: ["web:2", "shop-web"],
    target: "last",
    args: { A: "1", C: "3" },
    labels: expect.objectContaining({ "com.docker.compose.service": "web" }),
    contexts: { from: "target:base", docs: "/docs" },
    secret: ["id=word,type=file,src=/shop/word.txt", "id=api,type=env,env=TOKEN"],
    ssh: ["default"],
    "cache-to": ["type=inline"],
    "no-cache-filter": ["first"],
    entitlements: ["security.insecure"],
    platforms: ["linux/amd64", "linux/arm64"],
    ulimits: ["nofile=10:20", "nproc=5"],
    attest: ["type=sbom"],
    output: ["type=image,push=false"],
  })
})

it("build arguments are in the bake file, where other users do not see them, and stay text", async () => {
  const { web } = await printed(
    "services: { web: { build: { args: { TOKEN: a=b, PATH: /x, EMPTY: '' } } } }",
    "--build-arg",
    `TOKEN=\${a}%{b}`,
  )
  expect(web).toMatchObject({ args: { TOKEN: `$\${a}%%{b}`, PATH: "/x", EMPTY: "" } })
})

it("an image is built once, and before those that begin with it", async () => {
  const targets = await printed(`services:
  a.b: { build: { dockerfile_inline: FROM base } }
  a_b: { build: { dockerfile_inline: "FROM x AS base\\nFROM base" } }
  one: { image: base, build: . }
  two: { image: base, build: . }`)
  expect(Object.keys(targets)).toEqual(["a_b", "a_b_", "two"])
  expect(targets.a_b).toMatchObject({ contexts: { base: "target:two" } })
  expect(targets.a_b_).not.toHaveProperty("contexts")
})

it.each([
  ["FROM a\nRUN --mount=type=cache,target=/x make", true],
  ["FROM a\nRUN \\\n  --network=none make", true],
  ["FROM a\ncopy --link a b", true],
  ["FROM a\nRUN cat <<EOF > /x\nhello\nEOF", true],
  ["FROM a\nRUN npm install --mount-point x", false],
  ["FROM a\nRUN make\nCOPY --from=b a b", false],
])("whether %j needs BuildKit: %s", (dockerfile, expected) => {
  expect(buildKitFeature({}, dockerfile) !== undefined).toBe(expected)
})
