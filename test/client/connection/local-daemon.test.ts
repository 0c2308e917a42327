import { expect, test } from "vitest"
import { daemonUnlessSimulated } from "../../../client/connection/local-daemon.ts"

test("only the user's own listener on port 2375 comes before the host's daemon", () => {
  const listener = "   0: 0100007F:0947 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 4711 1"
  expect(daemonUnlessSimulated("daemon", listener, 1000)).toBeUndefined()
  expect(() => daemonUnlessSimulated("daemon", listener, 0)).toThrow("set DOCKER_HOST")
  expect(daemonUnlessSimulated("daemon", listener.replace(" 0A ", " 06 "), 1000)).toBe("daemon")
})
