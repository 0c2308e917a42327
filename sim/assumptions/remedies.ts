/** What to change in a stack file, by the ID of a rehearsal's finding. The report of a test gives the same advice. */
export const remedies = {
  "calls-localhost": "Use the other service's name and its container port.",
  "fails-in-updates": "`order: start-first`, and a health check if there is none.",
  "has-no-volume": "Copy the data out of the container, then mount a volume at that path.",
  "listens-on-loopback": "Listen on 0.0.0.0.",
  "no-common-network": "Put both on one network.",
  "no-health-check": "Add a health check with a program that the image has.",
  "resolves-once":
    "Reach the service at its virtual IP (`endpoint_mode: vip`). Where there is none, put the address into a variable and set `resolver 127.0.0.11 valid=2s`: requests then fail for 2 s at most.",
  "unknown-host": "Use the service's name from the file.",
  "wrong-port": "Use the port at which the container listens, whichever is published.",
} as const

/** A remedy as a line of a test's report, which names only its first action. */
export const fixOf = (id: keyof typeof remedies): string => `fix: ${remedies[id].split(/(?<=\.) /)[0]}`
