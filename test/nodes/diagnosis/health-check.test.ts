import { describe, expect, it } from "vitest"
import { listReader } from "../../../core/store/list-reader.ts"
import { failureOfCheck } from "../../../nodes/agent/failure.ts"
import { cannotFail, healthCheckOf } from "../../../nodes/diagnosis/health-check.ts"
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

  it("has the command and its exit code, and names another service that the command needs", () => {
    const lines = linesAfter("curl -fs http://search:81/")
    expect(lines[0]).toBe("shop_web keeps failing: it failed its health check on manager1: no output (exit code 7)")
    expect(lines[1]).toBe("  its health check: curl -fs http://search:81/")
    expect(lines.at(-1)).toMatch(/fix: its health check also needs shop_search/)
  })

  it("suggests a start period if the check has never passed", () => {
    expect(linesAfter("curl -fs http://localhost:81/").at(-1)).toContain("start_period")
  })

  it("does not suggest a start period if the check had passed", () => {
    expect(linesAfter("mkdir /tmp/once").at(-1)).toMatch(/fix: find why its health check no longer passed/)
  })
})

it.each([
  [["CMD", "redis-cli", "-a", "tulip-1", "ping"], "redis-cli -a *** ping"],
  [["CMD", "probe", "--password", "x"], "probe --password ***"],
  [["CMD-SHELL", "mysqladmin ping -uroot -ptulip-1"], "mysqladmin ping -uroot -p***"],
  [["CMD-SHELL", "curl -f http://me:tulip-1@localhost/"], "curl -f http://me:***@localhost/"],
  [["CMD-SHELL", "curl -fH 'Authorization: Bearer tulip-1' localhost"], "curl -fH 'Authorization: ***"],
  [["CMD-SHELL", "probe from-a-variable\n\x1b[2J|| exit 1"], "probe *** || exit 1"],
  [["CMD-SHELL", "curl -fsu me:tulip-1 localhost"], "curl -fsu me:*** localhost"],
  [["CMD", "curl", "-f", "-ume:tulip-1", "localhost"], "curl -f -ume:*** localhost"],
  [["CMD", "curl", "--proxy-user", "me:tulip-1", "localhost"], "curl --proxy-user me:*** localhost"],
  [["CMD-SHELL", "/opt/mssql-tools/bin/sqlcmd -U sa -P 'tulip-1'"], "/opt/mssql-tools/bin/sqlcmd -U sa -P '***'"],
  [["CMD-SHELL", "mosquitto_sub -p 1883 -u me -P tulip-1"], "mosquitto_sub -p 1883 -u me -P ***"],
  [["CMD-SHELL", "cypher-shell -u neo4j -p tulip-1"], "cypher-shell -u neo4j -p ***"],
  [["CMD-SHELL", "cqlsh -u me -p tulip-1"], "cqlsh -u me -p ***"],
  [["CMD-SHELL", "ldapwhoami -x -w tulip-1"], "ldapwhoami -x -w ***"],
  [["CMD-SHELL", "sqlplus -s me/tulip-1@localhost"], "sqlplus -s me/***@localhost"],
  [["CMD-SHELL", "redis-cli auth tulip-1"], "redis-cli auth ***"],
  [["CMD-SHELL", "echo 'AUTH tulip-1' | nc localhost 6379"], "echo 'AUTH ***' | nc localhost 6379"],
  [["NONE"], undefined],
])("the health check %j is shown as %j", (Test, shown) => {
  const ContainerSpec = { Env: ["DB_PASSWORD=from-a-variable"], Healthcheck: { Test } }
  expect(healthCheckOf(listReader({}), { ContainerSpec }).HealthCheck).toBe(shown)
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
