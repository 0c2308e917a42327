const duration = { type: "string", format: "duration", description: "A duration such as 30s, 1m30s, 500ms" }
const service = { type: "string", minLength: 1, description: "A service, as the stack file names it" }
const node = {
  type: "string",
  minLength: 1,
  description: "A node's name, leader, node of SERVICE.SLOT, LABEL=VALUE, workers, managers or all",
}
const rate = { type: "string", format: "rate", description: "100/s" }
const text = { type: "string", minLength: 1 }

/** A schema with a short form and a long one. Errors refer to the form that was written. */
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
  stop: step("A node is shut down cleanly", node),
  start: step("A node is switched on again", node),
  "stop engine": step("A node's engine and its containers stop", node),
  "start engine": step("A node's engine runs again", node),
  drain: step("A node is drained", node),
  pause: step("A node gets no new tasks", node),
  activate: step("A node takes tasks again", node),
  isolate: either(node, someOf(node, "These nodes are cut off from all others, together")),
  heal: { const: true, description: "Undoes all network cuts" },
  restart: { const: "all", description: "All nodes lose power, and come back 20 seconds later" },
  reboot: either(
    node,
    object(
      "Nodes are rebooted one by one, each when the services have recovered from the last",
      {
        nodes: node,
        down: { ...duration, description: "How long each is down (default 1m)" },
        drain: { type: "boolean", description: "Each is drained before, and activated after" },
      },
      { required: ["nodes"] },
    ),
  ),
  update: byService("Services get a new release", {
    ...object("What changes", {
      image: { type: "string", minLength: 1, description: "The new image" },
      canary: { type: "integer", minimum: 1, description: "The number of replicas that get it" },
      release: {
        enum: ["good", "exits", "hangs", "missing"],
        description: "A new release of the same image that works, exits at startup, hangs, or does not exist",
      },
    }),
    minProperties: 1,
  }),
  rollback: step("A service goes back to its previous spec", service),
  rotate: step("A secret or config is replaced in all services that have it; or swarm CA", text),
  run: step("A job is started", service),
  slow: byService("Delays the responses of services from now on", duration),
  load: byService(
    "Services get another rate of requests",
    either(rate, object("The rate changes gradually", { rate, over: duration }, { required: ["rate"] })),
  ),
  clock: { type: "string", format: "time of day", description: "From now on it is this time: 19:55" },
  scale: byService("Services get another number of replicas", { type: "integer", minimum: 0 }),
  fail: byService("Services crash repeatedly for this long", duration),
  wait: step("Time passes", duration),
  expect: {
    type: "object",
    description: "SERVICE: 2/2, or SERVICE updated|completed|errors|outage|p50|p95|p99: < VALUE",
    minProperties: 1,
    properties: {
      within: { ...duration, description: "The timeout for these expectations (default 30s for replicas)" },
      during: { ...duration, description: "How long the expectations must hold" },
    },
    additionalProperties: { type: ["string", "integer"] },
  },
}

/** JSON schema (draft 2020-12) of a rehearsal's file. */
export const settingsSchema = object("A rehearsal of a stack", {
  stack: either(text, listOf(text, "The stack's files, relative to this one")),
  cluster: object("The cluster that the stack runs on", {
    managers: { type: "integer", minimum: 1, description: "Default 3" },
    like: {
      type: "string",
      minLength: 1,
      description: "A copy of a swarm: a docker context, an address, or a snapshot",
    },
    as: {
      enum: ["drydock", "swarm", "compose", "deploy"],
      description: "What will run the files: Drydock, Docker Swarm, or docker compose on one host",
    },
    workers: { type: "integer", minimum: 0, description: "Default 3" },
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
      startup: { ...duration, description: "The time from its start until it responds (default 1s)" },
      healthcheck: { type: "boolean", description: "Whether the image has its own health check" },
      defect: { enum: ["exits", "hangs"], description: "It exits at startup, or hangs" },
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
          latency: { ...duration, description: "The median response time (default 20ms)" },
          timeout: { ...duration, description: "The clients' timeout (default 10s)" },
          capacity: { ...rate, description: "The rate that one task can serve: 50/s (default: unlimited)" },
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
      "A finding that you accept",
      {
        finding: { ...text, description: "Its ID" },
        service: either(service, listOf(service, "Several services")),
        reason: text,
        until: { type: "string", format: "date", description: "The last day on which it applies: 2027-01-31" },
      },
      { required: ["finding", "service", "reason"] },
    ),
    "Findings that do not fail the rehearsal",
  ),
  calls: byService("Which services call which (default: from depends_on and the environment)", {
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
