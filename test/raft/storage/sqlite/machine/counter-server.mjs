// One member of a counter, from the built package: node counter-server.mjs OPTIONS_AS_JSON
import { defineMachine } from "drydock/raft"
import { serve } from "drydock/raft/serve"

const counter = defineMachine({
  initial: 0,
  commands: { add: (count, more) => [count + more, count + more] },
  queries: { count: (count) => count },
})

await serve(counter, {
  ...JSON.parse(process.argv[2]),
  timing: { heartbeat_ms: 50, election_ms_min: 250, election_ms_max: 500 },
  limits: { snapshotInterval_entries: 20, tail_entries: 5 },
})
process.on("disconnect", () => process.exit())
process.send("listening")
