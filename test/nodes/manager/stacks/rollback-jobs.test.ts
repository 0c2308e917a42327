import { describe, expect, it } from "vitest"
import type { Mount } from "../../../../core/model/container-spec.ts"
import { rollbackLabelError } from "../../../../core/model/labels/label-errors.ts"
import { dependsOnLabel } from "../../../../core/model/labels/values/dependencies.ts"
import type { ServiceSpec } from "../../../../core/model/service.ts"
import { forecastFor, type JobRun, runInRollback } from "../../../../nodes/manager/stacks/rollback-jobs.ts"

const volume = (Source: string): Mount => ({ Type: "volume", Source, Target: `/${Source}` })
const host = (Source: string): Mount => ({ Type: "bind", Source, Target: "/host" })
const labelled = (Labels: Record<string, string>): Mount => ({
  Type: "volume",
  Target: "/app",
  VolumeOptions: { Labels },
})
const files = (version: string): Mount => labelled({ "drydock.files": version })
const path = (name: string, version = "v1"): Mount =>
  labelled({ "drydock.files": version, "drydock.shared-path": name })
const seed = (version: string): Mount => ({ ...files(version), Source: "seeded" })
const readOnly = (mount: Mount): Mount => ({ ...mount, ReadOnly: true })

const out = volume("out")
const isWritten = (name: string): boolean => name === "written"

interface Traits {
  readonly name?: string
  readonly image?: string
  readonly mounts?: ReadonlyArray<Mount>
  readonly dependsOn?: string
  readonly label?: string
  readonly containerLabel?: string
}

function job({ name = "job", image = "app:1", mounts = [out], dependsOn, label, containerLabel }: Traits): ServiceSpec {
  const own = label === undefined ? {} : { "drydock.rollback": label }
  const Labels = containerLabel === undefined ? {} : { "drydock.rollback": containerLabel }
  return {
    Name: name,
    Labels: dependsOn ? dependsOnLabel.written(own, [{ Service: dependsOn, Condition: "service_started" }]) : own,
    TaskTemplate: { ContainerSpec: { Image: image, Mounts: mounts, Labels } },
    Mode: { ReplicatedJob: {} },
  }
}

const server = (traits: Traits): ServiceSpec => ({ ...job({ name: "web", ...traits }), Mode: { Replicated: {} } })

interface Rollback {
  /** The job in both releases. By default it writes to `out`. */
  readonly both?: Traits
  readonly restored?: Traits
  /** "absent": the release being left has no such job. */
  readonly left?: Traits | "absent"
  /** The job in a kept release between the two. */
  readonly between?: Traits
  /** What the other services mount. By default, one reads `out`. */
  readonly others?: ReadonlyArray<Mount>
}

function decide({ both, restored, left, between, others = [readOnly(out)] }: Rollback): JobRun {
  const spec = job({ ...both, ...restored })
  const servers = others.map((mount, index) => server({ name: `web${index}`, mounts: [mount] }))
  const before = left === "absent" ? servers : [...servers, job({ ...both, ...left })]
  const released = [...before, ...(between ? [job({ ...both, ...between })] : []), spec]
  return runInRollback(spec, { services: [spec, ...servers], left: before, released, isWritten })
}

const dump = { dependsOn: "db" }
const beside = (mount: Mount): Traits => ({ mounts: [out, mount] })
const sharing = (mount: Mount): Rollback => ({ both: { mounts: [mount] }, others: [readOnly(mount)] })

describe("without the label, a rollback", () => {
  it.each<[string, Rollback]>([
    ["fills a volume that the others only read", {}],
    ["fills a host folder", sharing(host("/srv/static"))],
    ["has written to a project's path", sharing(path("written"))],
    ["fills two volumes", { both: beside(volume("media")), others: [readOnly(out), readOnly(volume("media"))] }],
    ["also mounts shipped files", { both: beside(files("v1")) }],
    ["also mounts a project's path that nothing has written to", { both: beside(path("sources")) }],
    ["also mounts an anonymous volume", { both: beside({ Type: "volume", Target: "/app/node_modules" }) }],
    ["also mounts a tmpfs", { both: beside({ Type: "tmpfs", Target: "/tmp" }) }],
    ["also mounts the node's time zone", { both: beside(host("/etc/localtime")) }],
    ["also mounts an anchor", { both: beside({ ...volume("anchor"), Target: "/.drydock-host/srv" }) }],
    ["has depends_on, and gets another image", { both: dump, left: { image: "app:2" } }],
    [
      "has depends_on, and gets another shipped image",
      {
        both: dump,
        restored: { image: "drydock.invalid/shop/job:1f" },
        left: { image: "drydock.invalid/shop/job:2f" },
      },
    ],
    [
      "has depends_on, and gets another digest",
      { both: dump, restored: { image: "app:1@sha256:1" }, left: { image: "app:1@sha256:2" } },
    ],
    ["has depends_on, and gets another tag without a digest", { both: dump, left: { image: "app:2@sha256:2" } }],
    ["has depends_on, and gets other files", { both: dump, restored: beside(files("v1")), left: beside(files("v2")) }],
    [
      "has depends_on, and gets another version of a shared path",
      { both: dump, restored: beside(path("sources", "v1")), left: beside(path("sources", "v2")) },
    ],
    ["mounts other data, and gets another image", { both: beside(volume("data")), left: { image: "app:2" } }],
    ["has depends_on, and was renamed with another image", { both: dump, left: { name: "new", image: "app:2" } }],
    [
      "has depends_on, and was removed after another image",
      { both: dump, left: "absent", between: { image: "app:2" } },
    ],
    ["was removed", { left: "absent" }],
  ])("runs a job that %s", (_, rollback) => {
    expect(decide(rollback)).toBe("runs for its output")
  })

  it.each<[string, Rollback]>([
    ["mounts nothing", { both: { mounts: [] }, left: { image: "app:2" } }],
    ["only reads the volume", { both: { mounts: [readOnly(out)] } }],
    ["has its volume to itself", { others: [] }],
    ["shares its volume with a reader and a writer", { others: [readOnly(out), out] }],
    ["only could write to a project's path", sharing(path("sources"))],
    ["shares a device", sharing(host("/dev/null"))],
    ["has depends_on", { both: dump }],
    ["has depends_on only in the restored release", { restored: dump }],
    ["has depends_on only in the release being left", { left: dump }],
    ["has depends_on, and keeps its shipped files", { both: { ...dump, ...beside(files("v1")) } }],
    ["has depends_on, and only another seed", { both: dump, restored: beside(seed("v1")), left: beside(seed("v2")) }],
    [
      "has depends_on, and the same shipped image under another name",
      {
        both: dump,
        restored: { image: "drydock.invalid/shop/job:1f" },
        left: { image: "drydock.invalid/shop/web:1f" },
      },
    ],
    [
      "has depends_on, and the same digest under another tag",
      { both: dump, restored: { image: "app:1@sha256:1f" }, left: { image: "app:1.0@sha256:1f" } },
    ],
    ["has depends_on, and loses the digest of its tag", { both: dump, left: { image: "app:1@sha256:1f" } }],
    ["has depends_on, and gets a digest for its tag", { both: dump, restored: { image: "app:1@sha256:1f" } }],
    [
      "has depends_on, and its image under a longer name",
      { both: dump, restored: { image: "app" }, left: { image: "docker.io/library/app:latest" } },
    ],
    ["has depends_on, and was renamed", { both: dump, left: { name: "new" } }],
    ["has depends_on, and was removed", { both: dump, left: "absent" }],
    ["reads another volume", { both: beside(readOnly(volume("data"))) }],
    [
      "shares another volume with its writer",
      { both: beside(volume("data")), others: [readOnly(out), volume("data")] },
    ],
    ["reads a host folder", { both: beside(readOnly(host("/srv/data"))) }],
    ["reads the node's whole disk", { both: beside(readOnly(host("/"))) }],
    ["reads a project's path with data", { both: beside(readOnly(path("written"))) }],
  ])("skips a job that %s", (_, rollback) => {
    expect(decide(rollback)).toBe("skipped")
  })
})

it.each<[string, Rollback, JobRun]>([
  ["skip holds for a copier of assets", { both: { label: "skip" }, left: { image: "app:2" } }, "skipped"],
  ["rerun holds for a dump", { both: { ...dump, label: "rerun" } }, "runs by its label"],
  ["rerun holds for a job without mounts", { both: { mounts: [], label: "rerun" } }, "runs by its label"],
  ["skip of the release being left wins", { left: { label: "skip" }, restored: { label: "rerun" } }, "skipped"],
  [
    "rerun of the release being left wins",
    { left: { label: "rerun" }, restored: { label: "skip" } },
    "runs by its label",
  ],
  ["holds if only the release being left has it", { left: { label: "skip" } }, "skipped"],
  ["holds if only the restored release has it", { restored: { label: "skip" } }, "skipped"],
  ["holds for a job that comes back", { left: "absent", restored: { label: "skip" } }, "skipped"],
  ["of a release between the two does not count", { between: { label: "skip" } }, "runs for its output"],
  ["may be on the containers", { both: { containerLabel: "skip" } }, "skipped"],
  ["of the service wins over that of its containers", { both: { label: "skip", containerLabel: "rerun" } }, "skipped"],
  ["counts as skip if an older leader has stored another value", { both: { label: "never" } }, "skipped"],
])("the label %s", (_, rollback, run) => {
  expect(decide(rollback)).toBe(run)
})

describe("a deploy's plan", () => {
  const forecast = (spec: ServiceSpec, read: Mount = out): string | undefined =>
    forecastFor(spec, { services: [spec, server({ name: "reader", mounts: [readOnly(read)] })], isWritten })

  it.each<[string, string | undefined, RegExp]>([
    ["a copier of assets", forecast(job({})), /fills out .* that changes it runs it again.*drydock.rollback: skip/],
    ["a dump", forecast(job(dump)), /only if its image or shipped files change.*drydock.rollback: skip/],
    [
      "a job with a new path",
      forecast(job({ mounts: [path("site")] }), path("site")),
      /once this job has written to site/,
    ],
    ["a job with skip", forecast(job({ label: "skip" })), /does not run this job again/],
    ["a job with rerun", forecast(job({ label: "rerun", mounts: [] })), /runs it again/],
    ["a label on another kind of service", forecast(server({ label: "skip" })), /has no effect/],
  ])("says what a rollback does about %s", (_, text, expected) => {
    expect(text).toMatch(expected)
  })

  it.each<[string, ServiceSpec]>([
    ["a migration", job({ ...dump, mounts: [] })],
    ["a server that writes for others", server({})],
    ["a label that pre_start jobs inherit", server({ label: "skip", dependsOn: "web-pre-start-1" })],
  ])("says nothing about %s", (_, spec) => {
    expect(forecast(spec)).toBeUndefined()
  })
})

it.each<[string, ServiceSpec, ServiceSpec | undefined, string | undefined]>([
  ["rerun is accepted", job({ label: "rerun" }), undefined, undefined],
  [
    "another value is refused",
    job({ label: "no" }),
    undefined,
    'label drydock.rollback must be rerun or skip, not "no"',
  ],
  [
    "an empty value is refused",
    job({ containerLabel: "" }),
    job({}),
    'label drydock.rollback must be rerun or skip, not ""',
  ],
  ["a value that the service already has is accepted", job({ label: "no" }), job({ label: "no" }), undefined],
  ["another label is accepted", { ...job({}), Labels: { "drydock.role": "backup" } }, undefined, undefined],
  ["a similar word is accepted", { ...job({}), Labels: { "drydock.rollout": "blue" } }, undefined, undefined],
  [
    "a similar name with a value of its own is accepted",
    { ...job({}), Labels: { "drydock.callback": "https://example.com" } },
    undefined,
    undefined,
  ],
  [
    "a misspelt name is refused",
    { ...job({}), Labels: { "drydock.roll-back": "skip" } },
    undefined,
    "label drydock.roll-back is unknown: did you mean drydock.rollback?",
  ],
])("when the label is checked, %s", (_, spec, before, error) => {
  expect(rollbackLabelError(spec, before)).toBe(error)
})
