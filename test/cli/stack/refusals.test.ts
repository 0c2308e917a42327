import { expect, it } from "vitest"
import { Shop } from "../../support/shop.ts"

async function refusal(file: string, command = "stack deploy --resolve-image never -c stack.yml shop", code = 1) {
  const shop = new Shop()
  shop.write("stack.yml", file)
  return { shop, lines: (await shop.does(command, code)).replace("read stack.yml\n", "").trim().split("\n") }
}

const external = `
services: { web: { image: nginx, secrets: [key, cert], configs: [site] } }
secrets: { key: { external: true }, cert: { external: true } }
configs: { site: { external: true } }`

it("a refused deploy starts with Docker's message, and its commands create all that is missing", async () => {
  const { shop, lines } = await refusal(`${external}\nnetworks: { default: { external: true, name: edge } }`)
  expect(lines[0]).toMatch(/^network "edge" is declared as external, but could not be found/)
  const commands = lines.flatMap((line) => /^ {2}drydock (.*)/.exec(line)?.[1] ?? [])
  expect(commands).toHaveLength(4)
  for (const command of commands) await shop.does(command.replace("FILE", `${shop.folder}/stack.yml`))
  await shop.does("stack deploy --resolve-image never -c stack.yml shop")
})

it("a project's missing secrets are listed too", async () => {
  const { lines } = await refusal(external, "deploy -f stack.yml -p shop")
  expect(lines).toEqual(
    expect.arrayContaining(["  drydock secret create key FILE", "  drydock secret create cert FILE"]),
  )
})

it("an invalid constraint names its unset variable", async () => {
  const { lines } = await refusal(
    'services: { web: { image: nginx, deploy: { placement: { constraints: ["node.hostname == $HOST"] } } } }',
  )
  expect(lines).toEqual([
    expect.stringContaining("value '' is invalid"),
    "stack.yml:1: this constraint uses $HOST, which is not set",
  ])
})

it.each([
  ["an image", "web: { ports: ['80:80'] }", ""],
  ["a volume", "web: { image: nginx, volumes: ['data:/data'] }", ""],
  ["an image, with --compat spec,", "web: { ports: ['80:80'] }", " --compat spec"],
])("an override file that lacks %s is told its base", async (_, service, more) => {
  const shop = new Shop()
  shop.write("stack.yml", "services: { web: { image: nginx } }\nvolumes: { data: {} }")
  shop.write("stack.prod.yml", `services: { ${service} }`)
  const deploy = `stack deploy --detach --resolve-image never${more}`

  const text = await shop.does(`${deploy} -c stack.prod.yml shop`, 1)

  expect(text).toMatch(/is not complete without \S*stack.yml\. To use both: -c \S*stack.yml -c \S*stack.prod.yml$/m)
  await shop.does(`${deploy} ${/-c .*/.exec(text)?.[0]} shop`)
})

it("a missing env_file is shown at its own line", async () => {
  const { lines } = await refusal("services:\n  web:\n    image: nginx\n    env_file:\n      - absent.env")
  expect(lines[0]).toMatch(/^stack.yml:5:9: open .*absent.env/)
})

it.each([
  ["stack deploy -f stack.yml shop", "use -c"],
  ["deploy -c stack.yml", "use -f"],
])("%s names the right flag", async (command, advice) => {
  expect((await refusal("", command, 125)).lines[2]).toContain(advice)
})
