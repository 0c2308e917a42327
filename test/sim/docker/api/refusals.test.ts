import { expect, test } from "vitest"
import { parseDockerfile } from "../../../../sim/docker/api/build/dockerfile.ts"
import { lacksCommand } from "../../../../sim/docker/api/create-body.ts"
import { hostConfigError } from "../../../../sim/docker/api/host-config-error.ts"

/** As a real engine says it. */
test.each<[object, string | undefined]>([
  [{ Runtime: "runc", IpcMode: "private", SecurityOpt: ["seccomp=unconfined"], CpusetCpus: "0-1" }, undefined],
  [{ Tmpfs: { "/t": "size=1m,mode=700" }, Memory: 64e6, MemorySwap: -1, RestartPolicy: { Name: "always" } }, undefined],
  [{ Runtime: "nosuch" }, "unknown or invalid runtime name: nosuch"],
  [{ IpcMode: "nosuch" }, "invalid IPC mode: nosuch"],
  [{ PidMode: "container:nosuch" }, "No such container: nosuch"],
  [{ VolumesFrom: ["nosuch:ro"] }, "No such container: nosuch"],
  [{ SecurityOpt: ["nosuch=1"] }, 'invalid --security-opt 2: "nosuch=1"'],
  [{ CpusetCpus: "99" }, "Requested CPUs are not available - requested 99, available: 0-1"],
  [{ Memory: 1e6 }, "Minimum memory limit allowed is 6MB"],
  [{ Tmpfs: { "/t": "nosuch" } }, 'invalid tmpfs option "nosuch"'],
  [
    { DeviceRequests: [{ Driver: "", Capabilities: [["gpu"]] }] },
    'could not select device driver "" with capabilities: [[gpu]]',
  ],
])("a container with %j is refused or taken", (host, refused) => {
  expect(hostConfigError({ ...host }, { cpus: 2, find: () => undefined })).toBe(refused)
})

test.each([
  ["RUN --nosuch true", "unknown flag: --nosuch"],
  ["USER --nosuch me", "unknown flag: --nosuch"],
  ["COPY --chmod a b", "missing a value on flag: --chmod"],
  ["COPY --parents a b", "unknown flag: --parents"],
  ["HEALTHCHECK --interval=soon CMD true", 'time: invalid duration "soon"'],
  ["RUN --network=nosuch true", 'invalid network mode "nosuch"'],
])("a Dockerfile with %s is refused", (line, why) => {
  expect(parseDockerfile(`FROM busybox\n${line}\n`)).toBe(`dockerfile parse error on line 2: ${why}`)
})

test("a health check interval below 1 ms is refused, and so is the network none beside another", () => {
  const refusal = (config: object) => hostConfigError({}, { cpus: 2, find: () => undefined }, { ...config })
  expect(refusal({ Healthcheck: { Interval: 30 } })).toBe("Interval in Healthcheck cannot be less than 1ms")
  expect(refusal({ NetworkingConfig: { EndpointsConfig: { none: {}, bridge: {} } } })).toMatch(/private \(none\) mode/)
})

test("an entrypoint that is emptied needs a command, and an empty list does not", () => {
  const bodies = [{ Entrypoint: [""] }, { Entrypoint: [""], Cmd: ["sh"] }, { Entrypoint: [] }, {}]
  expect(bodies.map(lacksCommand)).toEqual([true, false, false, false])
})
