import { expect, it, vi } from "vitest"
import { hours, minutes } from "../../../core/instant.ts"
import { CertificateRenewer } from "../../../nodes/node/certificate-renewer.ts"
import { newHost } from "./host.ts"
import { identity } from "./identity.ts"

it.each([
  [0, 50],
  [0.5, 65],
  [1, 80],
])("a node that draws %d renews its certificate after %i percent of its life", (draw, percent) => {
  const { platform, renew } = newHost()
  vi.spyOn(platform.random, "next").mockReturnValue(draw)
  const own = { ...identity, certificate: { ...identity.certificate, issuedAt: 0, expiresAt: hours(100) } }
  const none = () => undefined
  const renewer = new CertificateRenewer(platform, {
    identity: () => own,
    authority: none,
    problem: none,
    rejected: none,
    renewed: none,
  })
  renewer.start()
  renewer.sessionStarted()

  vi.advanceTimersByTime(hours(percent) - minutes(1))
  expect(renew).not.toHaveBeenCalled()
  vi.advanceTimersByTime(minutes(1))
  expect(renew).toHaveBeenCalledOnce()
})
