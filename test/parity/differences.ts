/** Where Drydock is known to differ from Docker's swarm. Drydock's answer is pinned, so that no other difference hides here. */
export interface Difference {
  /** This and the reason are a row of a table in docs/reference/compatibility.md. */
  readonly difference: string
  readonly reason: string
  /** Drydock's answers, by case and observation. */
  readonly drydock: Readonly<Record<string, Readonly<Record<string, string | undefined>>>>
}

export const differences: ReadonlyArray<Difference> = [
  {
    difference: "A container on an overlay network has no second interface: its default route is on that network.",
    reason: "The host routes for the network, so `docker_gwbridge` is not needed",
    drydock: {
      client: {
        interfaces: "<address of client.1 on front>/24 1450",
        routes: "<subnet of front>/24\ndefault via <subnet of front>",
      },
    },
  },
  {
    difference: "The interface for published ports is named `ingress`.",
    reason: "The daemon adds it, not the engine",
    drydock: { published: { "interface names": "eth0 ingress" } },
  },
  {
    difference: "The name of a service without running tasks resolves to its virtual IP.",
    reason: "Clients get a refused connection, and do not cache a missing name",
    drydock: {
      client: {
        "resolve idle": "<virtual IP of idle on front>",
        "resolve starting": "<virtual IP of starting on front>",
      },
    },
  },
  {
    difference: "A virtual IP has a reverse name.",
    reason: "Every address of a network has one",
    drydock: { client: { "reverse a virtual IP": "web.front" } },
  },
  {
    difference: "The resolver option `ndots` is always 0 on overlay networks.",
    reason: "With it, the engine would not pass service names on",
    drydock: { "two-networks": { resolver: "nameserver 127.0.0.11\noptions timeout:1 ndots:0\nsearch example.test" } },
  },
  {
    difference: "SCTP ports in ingress mode are refused.",
    reason: "They would not be forwarded",
    drydock: {
      sctp: {
        request:
          "400 rpc error: code = InvalidArgument desc = EndpointSpec: unsupported port 9/sctp: SCTP is not supported in ingress mode. Publish it with mode=host",
      },
    },
  },
  {
    difference: "A secret that is mounted twice has the owner and mode of each reference.",
    reason: "Docker gives both files those of the last",
    drydock: { "same-secret-twice": { "owners and modes": "/run/secrets/a 0 0 400\n/run/secrets/b 5 0 444" } },
  },
  {
    difference: "Templates in configs and secrets know the node's hostname.",
    reason: "Docker leaves it empty",
    drydock: { "templated-configs": { node: "manager1" } },
  },
  {
    difference: "`{{.Service.Labels.name}}` is accepted if the service has that label.",
    reason: 'Docker validates without labels, and accepts only `index .Service.Labels "name"`',
    drydock: { "label-as-field": { request: "accepted" } },
  },
  {
    difference: "A task can reserve a generic resource by its name.",
    reason: "On Docker it stays pending",
    drydock: { "named-resource": { tasks: "running" } },
  },
  {
    difference: "An isolation that Linux lacks is rejected with another message.",
    reason: "It is that of the engine's API",
    drydock: { hyperv: { tasks: "rejected: invalid isolation (hyperv): linux only supports 'default'" } },
  },
]
