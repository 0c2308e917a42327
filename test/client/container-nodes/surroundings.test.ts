import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { release, tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { afterAll, expect, it } from "vitest"
import type { Info } from "../../../client/api/index.ts"
import { installedEngines } from "../../../client/connection/local-engines.ts"
import { hasMysqlProfile } from "../../../client/container-nodes/kernel.ts"
import { inheritFrom } from "../../../client/container-nodes/surroundings.ts"

const HOME = mkdtempSync(join(tmpdir(), "drydock-"))
afterAll(() => rmSync(HOME, { recursive: true }))

function write(name: string, text = ""): string {
  const path = join(HOME, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  return path
}

function inherit(info: Info, DOCKER_CONFIG = HOME, confinesMysql = false) {
  const warnings: Array<unknown> = []
  const caller = { env: { DOCKER_CONFIG }, err: (text: unknown) => void warnings.push(text) }
  return { variables: inheritFrom({ name: "unix:///e.sock", info }, caller, confinesMysql), warning: warnings.join("") }
}

const withProxy = { variables: ["HTTPS_PROXY=http://proxy:3128", "https_proxy=http://proxy:3128"], warning: "" }

it.each([".orbstack/run/docker.sock", ".rd/docker.sock"])("an engine is found at ~/%s", (name) => {
  const path = write(name)
  expect(installedEngines({ HOME })).toContain(`unix://${path}`)
})

it("nodes get their engine's proxy", () => expect(inherit({ HttpsProxy: "http://proxy:3128" })).toEqual(withProxy))

it.each(["http://127.0.0.1:3128", "http://xxxxx:xxxxx@proxy"])("the proxy %s gets advice that works", (HttpsProxy) => {
  expect(inherit({ HttpsProxy })).toEqual({ variables: [], warning: expect.stringContaining('"proxies"') })
  const config = write("docker/config.json", '{ "proxies": { "default": { "httpsProxy": "http://proxy:3128" } } }')
  expect(inherit({ HttpsProxy }, dirname(config))).toEqual(withProxy)
})

it.runIf(process.platform === "linux")("the host's profile for mysqld gets a warning until it is disabled", () => {
  const info = { KernelVersion: release(), SecurityOptions: ["name=apparmor"] }
  expect(hasMysqlProfile(info, write("mysqld", "# empty {}\n"))).toBe(false)
  const profile = write("mysqld", "/usr/sbin/mysqld {\n}\n")
  expect(inherit(info, HOME, hasMysqlProfile(info, profile)).warning).toContain("apparmor_parser -R")
  expect(hasMysqlProfile({ ...info, KernelVersion: "of a virtual machine" }, profile)).toBe(false)
  write("disable/mysqld")
  expect(hasMysqlProfile(info, profile)).toBe(false)
})
