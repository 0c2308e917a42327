const duration = { type: "string", format: "duration", description: "As Go writes it: 30s, 1m30s, 500ms" }
const service = { type: "string", minLength: 1, description: "A service, as the stack file names it" }
const node = {
  type: "string",
  minLength: 1,
  description: "A node's name, leader, node of SERVICE.SLOT, LABEL=VALUE, workers, managers or all",
}
const rate = { type: "string", format: "rate", description: "100/s" }
const text = { type: "string", minLength: 1 }

/** A short form and a long one. Errors are those of the form that was written. */
const either = (short: object, long: { readonly type: string }) => ({
  if: { type: long.type },
  // biome-ignore lint/suspicious/noThenProperty: a keyword of JSON Schema
  then: long,
  else: short,
})
const listOf = (items: object, description: string) => ({ type: "array", items, description })

const someOf = (items: object, description: string) => ({ ...listOf(items, description), minItems: 1 })

const object = (description: string, properties: object, more: object = {}) => ({
  type: "object",
  description,
  additionalProperties: false,
  properties,
  ...more,
})

const byService = (description: string, value: object) => ({
  type: "object",
  description,
  minProperties: 1,
  additionalProperties: value,
})

const step = (description: string, value: object) => ({ ...value, description })

/** One thing a test does or expects: an object with one of these keys. */
const steps = {
  crash: step("A node loses power", node),
  stop: step("A node is shut down in good order", node),
  start: step("A node is switched on again", node),
  "stop engine": step("A node's engine ends, with its containers, and the node itself goes on", node),
  "start engine": step("A node's engine runs again", node),
  drain: step("Tasks leave a node and none come", node),
  pause: step("No new tasks come to a node", node),
  activate: step("A node takes tasks again", node),
  isolate: either(node, someOf(node, "These nodes are cut off from all others, together")),
  heal: { const: true, description: "Every cut of the network is mended" },
  restart: { const: "all", description: "All nodes lose power, and come back 20 seconds later" },
  reboot: either(
    node,
    object(
      "Nodes are rebooted one by one, each when the services have recovered from the last",
      {
        nodes: node,
        down: { ...duration, description: "How long each is away (default 1m)" },
        drain: { type: "boolean", description: "Each is drained before, and activated after" },
      },
      { required: ["nodes"] },
    ),
  ),
  update: byService("Services get a new release", {
    ...object("What changes", {
      image: { type: "string", minLength: 1, description: "The new image" },
      canary: { type: "integer", minimum: 1, description: "Only so many replicas get it" },
      release: {
        enum: ["good", "exits", "hangs", "missing"],
        description:
          "A new release of the same image that works, exits at its start, answers nobody, or does not exist",
      },
    }),
    minProperties: 1,
  }),
  rollback: step("A service goes back to its previous spec", service),
  rotate: step("A secret or config is replaced in all services that have it; or swarm CA", text),
  run: step("A job is started", service),
  slow: byService("Answers of services take so much longer from now on", duration),
  load: byService(
    "Services get another rate of requests",
    either(rate, object("It changes evenly", { rate, over: duration }, { required: ["rate"] })),
  ),
  clock: { type: "string", format: "time of day", description: "From now on it is this time: 19:55" },
  scale: byService("Services get another number of replicas", { type: "integer", minimum: 0, maximum: 10_000 }),
  fail: byService("Services' programs end with an error again and again for so long", duration),
  wait: step("Time passes", duration),
  expect: {
    type: "object",
    description: "SERVICE: 2/2, or SERVICE updated|completed|errors|outage|p50|p95|p99: < VALUE",
    minProperties: 1,
    properties: {
      within: { ...duration, description: "It may take so long until all of it is true (default 30s for replicas)" },
      during: { ...duration, description: "It must hold for the next so long" },
    },
    additionalProperties: { type: ["string", "integer"] },
  },
}

/** JSON schema (draft 2020-12) of a rehearsal's file. */
export const settingsSchema = object("A rehearsal of a stack", {
  stack: either(text, listOf(text, "The stack's files, relative to this one")),
  cluster: object("The cluster that the stack runs on", {
    managers: { type: "integer", minimum: 1, maximum: 7, description: "Default 3" },
    like: {
      type: "string",
      minLength: 1,
      description: "A copy of a swarm: a docker context, an address, or a snapshot",
    },
    as: {
      enum: ["drydock", "swarm"],
      description: "Whose managers they are: Docker's need longer to replace a leader",
    },
    workers: { type: "integer", minimum: 0, maximum: 1_000, description: "Default 3" },
    nodes: {
      type: "object",
      description: "What single nodes have, by name (manager1, worker1, ...)",
      additionalProperties: object("What a node has", {
        cpus: { type: "number", exclusiveMinimum: 0, description: "Default 4" },
        memory: { type: "string", format: "size", description: "8G, 512M; default 8G" },
        labels: { type: "object", additionalProperties: { type: ["string", "number", "boolean"] } },
      }),
    },
  }),
  images: {
    type: "object",
    description: "What images do, by reference, with or without a tag",
    additionalProperties: object("What an image does", {
      exists: { type: "boolean", description: "false: no registry has it" },
      startup: { ...duration, description: "From its start until it answers (default 1s)" },
      healthcheck: { type: "boolean", description: "Whether it has one of its own" },
      defect: { enum: ["exits", "hangs"], description: "It exits at its start, or answers nobody" },
    }),
  },
  load: byService(
    "Requests that come in, by service",
    either(
      rate,
      object(
        "Requests to a service",
        {
          rate,
          hours: {
            type: "object",
            description: "From these hours of the day on, other rates",
            propertyNames: { format: "whole hour", description: "0h to 23h" },
            additionalProperties: rate,
          },
          latency: { ...duration, description: "Time until an answer, half of them take longer (default 20ms)" },
          timeout: { ...duration, description: "Clients give up after so long (default 10s)" },
          capacity: { ...rate, description: "What one task can answer: 50/s (default: any number)" },
        },
        { required: ["rate"] },
      ),
    ),
  ),
  outside: listOf(text, "Names for what services call outside the stack"),
  stateless: listOf(service, "Any number of their tasks may run at once, whatever they mount"),
  stateful: listOf(service, "Two of their tasks must not run at once"),
  accept: listOf(
    object(
      "A finding that you live with",
      {
        finding: { ...text, description: "Its ID" },
        service: either(service, listOf(service, "Several services")),
        reason: text,
        until: { type: "string", format: "date", description: "The last day on which it counts: 2027-01-31" },
      },
      { required: ["finding", "service", "reason"] },
    ),
    "Findings that do not fail the rehearsal",
  ),
  calls: byService("Which services call which (default: as depends_on and the environment tell)", {
    type: "array",
    items: service,
  }),
  tests: {
    type: "object",
    description: "Tests by title; each on a new cluster",
    additionalProperties: {
      type: "array",
      minItems: 1,
      items: { type: "object", minProperties: 1, maxProperties: 1, additionalProperties: false, properties: steps },
    },
  },
})
