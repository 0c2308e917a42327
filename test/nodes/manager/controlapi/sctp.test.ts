import { expect, test } from "vitest"
import type { PortConfig } from "../../../../core/model/endpoint.ts"
import type { ServiceSpec } from "../../../../core/model/service.ts"
import { sctpError } from "../../../../nodes/manager/controlapi/validate-service.ts"

const withPorts = (...Ports: ReadonlyArray<PortConfig>): ServiceSpec => ({
  Name: "app",
  TaskTemplate: {},
  EndpointSpec: { Ports },
})
const port = (TargetPort: number): PortConfig => ({ Protocol: "sctp", TargetPort })

test("SCTP is accepted in host mode", () => {
  expect(sctpError(withPorts({ ...port(9), PublishMode: "host" }), undefined)).toBeUndefined()
})

test("a service to which an earlier release gave an SCTP port in ingress mode can be updated, but gets no other", () => {
  const stored = withPorts(port(9))
  expect(sctpError(stored, stored)).toBeUndefined()
  expect(sctpError(withPorts(port(9), port(10)), stored)?.message).toContain("unsupported port 10/sctp")
})
