import { expect, it } from "vitest"
import { sshArguments } from "../../../cli/client/ssh.ts"

it.each([
  ["ssh://web1", "-- web1 docker system dial-stdio"],
  ["ssh://me@[fd00::1]:2222/", "-l me -p 2222 -- fd00::1 docker system dial-stdio"],
  ["ssh://web1/run/my socket", "-- web1 docker --host 'unix:///run/my socket' system dial-stdio"],
])("%s is reached through the docker command over there", (address, end) => {
  expect(sshArguments(address).slice(5).join(" ")).toBe(end)
})

it.each(["ssh://", "ssh://me:secret@web1", "ssh://-v", "ssh://web1?x"])("%s is refused", (address) => {
  expect(() => sshArguments(address)).toThrow("an ssh address is")
})
