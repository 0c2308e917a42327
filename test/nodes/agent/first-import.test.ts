import { expect, it } from "vitest"
import type { ImportEnd } from "../../../core/model/data/databases.ts"
import { importEndOf } from "../../../nodes/agent/first-import.ts"

const overTcp = "pg_isready -h 127.0.0.1"

it.each<[string, string, string, "starting" | "running", ImportEnd, boolean, ImportEnd]>([
  ["a log that ends in a script", "postgres", "true", "running", "cut", false, "cut"],
  ["a log with the import's end, although no check has passed", "postgres", overTcp, "starting", "done", true, "done"],
  ["a check over TCP that has passed", "postgres", overTcp, "running", "cut", true, "done"],
  ["a failure before a check over TCP has passed", "postgres", overTcp, "starting", "unknown", true, "cut"],
  ["a stop before a check over TCP has passed", "postgres", overTcp, "starting", "unknown", false, "unknown"],
  ["a failure without a log or such a check", "postgres", "true", "starting", "unknown", true, "unknown"],
  [
    "the log of an image that never logs the end",
    "clickhouse/clickhouse-server",
    "true",
    "running",
    "cut",
    true,
    "unknown",
  ],
])("%s decides how an import has ended", (_, Image, test, State, logged, hasFailed, end) => {
  const spec = { Name: "db", TaskTemplate: { ContainerSpec: { Image, Healthcheck: { Test: ["CMD-SHELL", test] } } } }
  expect(importEndOf({ spec, status: { State, Timestamp: "" }, logged, hasFailed })).toBe(end)
})
