import { setImmediate as turn } from "node:timers/promises"
import { expect, it } from "vitest"
import { until } from "../../support/eventually.ts"
import { ProjectCluster } from "./project.ts"

it("stack logs prints the lines of all services, or of those that are named", async () => {
  const world = new ProjectCluster()
  const says = (word: string) => `image: busybox, command: sh -c 'echo first; echo ${word}; sleep 1d'`
  await world.deploy(`services: { a: { ${says("one")} }, b: { ${says("two")} }, c: { ${says("three")}, tty: true } }`)
  const logs = async (...args: ReadonlyArray<string>) => (await world.run("stack", "logs", "--tail", "1", ...args)).text
  expect(await logs("shop")).toMatch(/^shop_c is left out.*\nshop_a\.1\.\w+@\w+ +\| one\nshop_b\.1\.\w+@\w+ +\| two\n$/)
  expect(await logs("--raw", "shop", "b", "shop_a", "a")).toBe("two\none\n")
  expect(await logs("shop", "d")).toBe("stack shop has no service d; it has a, b, c\n")
  expect(await logs("other")).toBe("nothing found in stack: other\n")
})

it("stack logs --follow prints a later service from its first line, and ends with the stack", async () => {
  const world = new ProjectCluster()
  const service = "{ image: busybox, command: sh -c 'echo $$NAME; sleep 1d', environment: ['NAME={{.Service.Name}}'] }"
  await world.deploy(`services: { a: ${service} }`)

  // The polling must leave turns to the other commands.
  world.parts = { sleep: async (ms) => world.cluster.run(await turn(ms)) }
  let streams = 0
  world.intercept = (request, send) => {
    if (request.url.includes("/logs")) streams++
    return send()
  }
  const following = world.run("stack", "logs", "--follow", "--raw", "--tail", "0", "shop")
  await until(() => streams === 1)
  await world.deploy(`services: { a: ${service}, b: ${service} }`)
  await until(() => streams === 2)
  await world.run("stack", "rm", "shop")
  expect(await following).toEqual({ code: 0, text: "shop_b\n" })
})
