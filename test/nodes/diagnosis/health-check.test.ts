import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { shellWord, shellWords } from "../../../core/shell-word.ts"
import { listReader } from "../../../core/store/list-reader.ts"
import { failureOfCheck } from "../../../nodes/agent/failure.ts"
import { cannotFail, healthCheckOf, weaknessOf } from "../../../nodes/diagnosis/health-check.ts"
import { problemLines } from "../../../nodes/protocol/problem.ts"
import { Cluster } from "../../../sim/cluster/cluster.ts"
import { problemsOf } from "../../../sim/cluster/problems.ts"

describe("the problem of a service that fails its health check", () => {
  function linesAfter(test: string): ReadonlyArray<string> {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
    const healthcheck = { test, interval: "1s", retries: 1 }
    const services = { web: { image: "nginx:1.27", healthcheck }, search: { image: "httpd:2.4" } }
    cluster.deploy({ text: JSON.stringify({ services }) }, "shop")
    cluster.run("30s")
    return problemsOf(cluster.world, cluster.world.bestStore()).flatMap(problemLines)
  }

  it("has the program, its address and its exit code, and names another service that the command needs", () => {
    const lines = linesAfter("curl -fs http://search:81/")
    expect(lines[0]).toBe("shop_web keeps failing: it failed its health check on manager1: no output (exit code 7)")
    expect(lines[1]).toBe("  its health check: curl search:81")
    expect(lines.at(-1)).toMatch(/fix: its health check also needs shop_search/)
  })

  it("suggests a start period if the check has never passed", () => {
    expect(linesAfter("curl -fs http://localhost:81/").at(-1)).toContain("start_period")
  })

  it("does not suggest a start period if the check had passed", () => {
    expect(linesAfter("mkdir /tmp/once").at(-2)).toMatch(/fix: find why its health check no longer passed/)
  })
})

const shownCheck = (Test: ReadonlyArray<string>): string | undefined =>
  healthCheckOf(listReader({}), { ContainerSpec: { Healthcheck: { Test } } }).HealthCheck

it.each([
  [["CMD", "redis-cli", "-a", "tulip-1", "ping"], "redis-cli"],
  [["CMD", "/opt/mssql-tools/bin/sqlcmd", "-P", "tulip-1"], "sqlcmd"],
  [["CMD", "sh", "-ec", "pg_isready -h localhost -p 5433"], "pg_isready localhost:5433"],
  [["CMD-SHELL", "curl -f http://127.0.0.1:81/health?key=tulip -H 'X-Api-Key: tulip'"], "curl 127.0.0.1:81"],
  [["CMD-SHELL", "curl -f http://me:1234/tulip@localhost/"], "curl localhost"],
  [["CMD-SHELL", "mc alias set local http://localhost:9000 admin tulip"], "mc localhost:9000"],
  [["CMD-SHELL", "PGPASSWORD='tulip one' psql"], "psql"],
  [["CMD-SHELL", "KEY=$(echo $(echo a) tulip) probe"], "a script"],
  [["NONE"], undefined],
])("the health check %j is shown as %j", (Test, shown) => {
  expect(shownCheck(Test)).toBe(shown)
})

it("no argument of a health check is shown, whatever its program is", () => {
  const word = fc.stringMatching(/^[a-z]{1,8}$/)
  const key = fc.stringMatching(/^[ -~]{0,8}$/).map((more) => `tulip${more}tulip`)
  const places: ReadonlyArray<(key: string, flag: string) => string> = [
    (key) => key,
    (key, flag) => `--${flag}=${key}`,
    (key, flag) => `X-${flag}: ${key}`,
    (key, flag) => `http://localhost:81/${flag}?id=${encodeURIComponent(key)}`,
    (key, flag) => `http://${flag}:${encodeURIComponent(key)}@localhost/`,
  ]
  const argument = fc.tuple(fc.constantFrom(...places), key, word).map(([place, key, flag]) => place(key, flag))
  fc.assert(
    fc.property(word, key, fc.array(argument, { maxLength: 4 }), (program, value, operands) => {
      const script = `KEY=${shellWord(value)} ${shellWords([program, ...operands])}`
      for (const Test of [
        ["CMD", program, ...operands],
        ["CMD-SHELL", script],
        ["CMD", "sh", "-c", script],
      ])
        expect(shownCheck(Test)).not.toContain("tulip")
    }),
  )
})

it.each([
  ["curl -s http://localhost/", true],
  ["curl http://localhost/ || exit 1", true],
  ["curl -sf http://localhost/", false],
  ["curl --fail-with-body http://localhost/", false],
  ["curl -s http://localhost/ | grep ok", false],
  ["wget -qO- http://localhost/", false],
])("that the health check %j passes for any HTTP status is %s", (command, expected) => {
  const weakness = weaknessOf({ ContainerSpec: { Healthcheck: { Test: ["CMD-SHELL", command] } } })
  expect(weakness?.includes("lacks -f") ?? false).toBe(expected)
})

it("the exit code of a health check stays when its output is cut, and a timeout has none", () => {
  expect(failureOfCheck({ exitCode: 22, output: "x".repeat(999) }, undefined).Detail).toMatch(
    /^x{284}… \(exit code 22\)$/,
  )
  expect(failureOfCheck({ exitCode: -1, output: "timeout" }, undefined).Detail).toBe("timeout")
})

it.each([
  ["curl -f localhost || true", true],
  ["curl -f localhost || exit 0", true],
  ['curl -f localhost || echo "down"', true],
  ["curl -f localhost; exit 0", true],
  ["/bin/true", true],
  ["curl -f localhost || exit 1", false],
  ["curl -f localhost && true", false],
  ["curl -f localhost || exit 1; echo ok", false],
  ["set -e; curl -f localhost; echo ok", false],
  ["echo ping | nc localhost 6379", false],
  ["echo ping > /dev/tcp/localhost/80", false],
  ["grep 'down; true' /status", false],
])("that the health check %j cannot fail is %s", (command, expected) => {
  expect(cannotFail(command)).toBe(expected)
})
