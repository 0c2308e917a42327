import { expect, it } from "vitest"
import { type ImportEnd, importEndAfter, type LoggedImport } from "../../../core/model/data/databases.ts"
import { importEndOf } from "../../../nodes/agent/first-import.ts"

const overTcp = "pg_isready -h 127.0.0.1"

it.each<[string, string, string, "starting" | "running", LoggedImport, boolean, ImportEnd]>([
  ["a log that ends in a script", "postgres", "true", "running", "cut", false, "cut"],
  ["a log with the import's end, although no check has passed", "postgres", overTcp, "starting", "done", true, "done"],
  ["a script of an official image", "postgres:9", "true", "running", "begun", false, "cut"],
  ["a script of another publisher's image", "kartoza/postgis", "true", "running", "begun", false, "unknown"],
  ["a failure in such a script, before any check", "kartoza/postgis", "true", "starting", "begun", true, "cut"],
  ["a later line of the server", "postgres", "true", "running", "served", true, "done"],
  ["a check over TCP that has passed", "postgres", overTcp, "running", "cut", true, "done"],
  ["a failure before a check over TCP has passed", "postgres", overTcp, "starting", "unknown", true, "cut"],
  ["a stop before a check over TCP has passed", "postgres", overTcp, "starting", "unknown", false, "unknown"],
  ["a failure without a log or such a check", "postgres", "true", "starting", "unknown", true, "unknown"],
  [
    "the log of an image that never logs the end",
    "clickhouse/clickhouse-server",
    "true",
    "running",
    "begun",
    true,
    "unknown",
  ],
])("%s decides how an import has ended", (_, Image, test, State, logged, hasFailed, end) => {
  const spec = { Name: "db", TaskTemplate: { ContainerSpec: { Image, Healthcheck: { Test: ["CMD-SHELL", test] } } } }
  expect(importEndOf({ spec, status: { State, Timestamp: "" }, logged, hasFailed })).toBe(end)
})

it.each([{ Command: ["/wrapper.sh"] }, { Args: ["docker-ensure-initdb.sh"] }])(
  "a missing last line proves nothing for an official image with %j",
  (wrapped) => {
    const spec = { Name: "db", TaskTemplate: { ContainerSpec: { Image: "postgres:17", ...wrapped } } }
    const status = { State: "running", Timestamp: "" } as const
    expect(importEndOf({ spec, status, logged: "begun", hasFailed: false })).toBe("unknown")
  },
)

const script = "/usr/local/bin/docker-entrypoint.sh: running /docker-entrypoint-initdb.d/a.sql"
const ready = "LOG:  database system is ready to accept connections"

it.each<[string, ReadonlyArray<string>, LoggedImport]>([
  ["before the scripts", [ready, script], "cut"],
  ["between two scripts", [script, ready, script], "cut"],
  ["within a script", [ready, script, ready, "server started"], "begun"],
  ["within a script and after it", [ready, script, ready, "server started", ready], "served"],
  ["after the scripts", [ready, script, ready], "served"],
])("a server that starts %s leaves the log %j as %s", (_, lines, logged) => {
  expect(lines.reduce(importEndAfter, "unknown")).toBe(logged)
})
