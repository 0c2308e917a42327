import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { Cluster } from "../../../../../sim/index.ts"

it.each(["secret", "config"])("a %s's changed template_driver is refused, or deployed as a new version", (kind) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  function deploy(content: string, isTemplate: boolean, rotate = true): string {
    const app = { image: "nginx:1.27", [`${kind}s`]: [{ source: "name", target: "/name" }] }
    const name = { file: "name.txt", ...(isTemplate && { template_driver: "golang" }) }
    const text = JSON.stringify({ services: { app }, [`${kind}s`]: { name } })
    cluster.deploy({ text }, "shop", { rotate, readFile: () => Result.succeed(Buffer.from(content)) })
    cluster.converge()
    return cluster.exec(cluster.running("shop_app")[0], "cat /name").stdout
  }
  const template = "{{.Service.Name}}"
  deploy("first", false)
  expect(deploy(template, false)).toBe(template)
  expect(deploy(template, true)).toBe("shop_app")
  expect(deploy(template, false)).toBe(template)
  expect(() => deploy("first", true, false)).toThrow("template_driver has changed")
})
