import { type Case, requestCase, seconds, serviceCase } from "../case.ts"

const overlay = (Name: string, number: number, more: object = {}) => ({
  Name,
  Driver: "overlay",
  IPAM: { Config: [{ Subnet: `10.20.${number}.0/24` }] },
  ...more,
})

export const networks = [
  overlay("front", 1, { Attachable: true }),
  overlay("back", 2),
  overlay("closed", 3, { Internal: true }),
  overlay("small", 4, { Options: { "com.docker.network.driver.mtu": "1300" } }),
]

/** The arguments of `docker run` for a container on the worker that is no task. */
export const guest = ["--name", "guest", "--hostname", "visitor", "--network", "front", "--network-alias", "friend"]

const server = ["sh", "-c", "mkdir /www; hostname > /www/index.html; exec httpd -f -p 80 -h /www"]

/** The records of an answer on one line, or "no answer". The order of addresses is not compared. */
const lookUp = (name: string, option = "-type=A"): string =>
  `nslookup ${option} ${name} 127.0.0.11 2>&1 | sed -n -e 's/^Address: \\([^ ]*\\)$/\\1/p' -e 's/.*name = //p' | xargs | grep . || echo no answer`

/** Looks up the name of the address that a name has. */
const reverse = (name: string): string => lookUp(`$(${lookUp(name)})`, "")

const fetch = (host: string): string => `timeout 3 wget -qO- http://${host} 2>/dev/null || echo not reached`

/** The address and MTU of each interface. Docker numbers the interfaces in no fixed order. */
const interfaces = `ip -o -4 addr | grep -v ' lo ' | while read _ name _ address _; do echo $address $(cat /sys/class/net/$name/mtu); done | sort`

const routes = "ip route | cut -d' ' -f1-3 | sed 's/ dev.*//' | sort"

const resolver = "grep -E '^(nameserver|options)' /etc/resolv.conf"

const names = [
  ...["web", "WEB", "web.", "web.front", "web.back", "site", "tasks.web", "tasks.site", "tasks.web.front"],
  ...["web-1", "web-1.front", "pool", "tasks.pool", "member", "near", "db", "tasks.db"],
  ...["guest", "visitor", "friend", "guest.front", "idle", "tasks.idle", "starting", "tasks.starting", "starting-host"],
  ...["manager1", "nosuch"],
]

/** Names, interfaces and what a container can reach. Virtual IPs are not connected to: Docker needs IPVS for that. */
export const networkCases: ReadonlyArray<Case> = [
  serviceCase("web", {
    on: "worker1",
    container: { Args: server, Hostname: "web-{{.Task.Slot}}" },
    task: { Networks: [{ Target: "front", Aliases: ["site"] }] },
    probes: { "own hostname": "hostname -i", hosts: "grep web /etc/hosts" },
  }),
  serviceCase("pool", {
    on: "any",
    container: { Hostname: "member" },
    task: {
      Networks: [{ Target: "front" }],
      Placement: {
        MaxReplicas: 1,
        Preferences: [{ Spread: { SpreadDescriptor: "node.labels.zone" } }],
        Platforms: [{ OS: "linux" }, { OS: "windows", Architecture: "amd64" }],
      },
    },
    service: { Mode: { Replicated: { Replicas: 2 } }, EndpointSpec: { Mode: "dnsrr" } },
  }),
  serviceCase("near", { container: { Hostname: "near" }, task: { Networks: [{ Target: "front" }] } }),
  serviceCase("db", {
    on: "worker1",
    container: { Args: server, Hostname: "store" },
    task: { Networks: [{ Target: "back" }] },
  }),
  requestCase("idle", { task: { Networks: [{ Target: "front" }] } }),
  serviceCase("starting", {
    on: "worker1",
    container: { Hostname: "starting-host", Healthcheck: { Test: ["CMD", "false"], Interval: seconds(3_600) } },
    task: { Networks: [{ Target: "front" }] },
  }),
  serviceCase("client", {
    task: { Networks: [{ Target: "front" }] },
    probes: {
      ...Object.fromEntries(names.map((name) => [`resolve ${name}`, lookUp(name)])),
      "resolve a task's name": lookUp("<name of web.1>"),
      "resolve a task's container ID": lookUp("<container web.1>"),
      "resolve a guest's container ID": lookUp("<container guest>"),
      "resolve web for IPv6": lookUp("web", "-type=AAAA"),
      "reverse a task's address": reverse("tasks.web"),
      "reverse a local task's address": reverse("tasks.near"),
      "reverse a virtual IP": reverse("web"),
      "reverse a guest's address": reverse("guest"),
      "reach a task on another host": fetch("tasks.web"),
      "reach a task on another network": fetch("<address of db.1 on back>"),
      "reach its host": fetch("<address of manager1>:8099"),
      "send a large packet": "ping -c1 -W3 -s 8000 tasks.web > /dev/null && echo answered",
      interfaces,
      routes,
      resolver,
    },
  }),
  serviceCase("two-networks", {
    container: {
      DNSConfig: { Nameservers: ["10.77.0.250"], Search: ["example.test"], Options: ["ndots:2", "timeout:1"] },
    },
    task: {
      Networks: [
        { Target: "front" },
        {
          Target: "back",
          DriverOpts: { "com.docker.network.endpoint.sysctls": "net.ipv4.conf.IFNAME.log_martians=1" },
        },
      ],
    },
    probes: {
      "resolve web": lookUp("web."),
      "resolve db": lookUp("db."),
      "reach the second network": fetch("<address of db.1 on back>"),
      "driver options": "cat /proc/sys/net/ipv4/conf/eth*/log_martians | grep -c 1",
      resolver: `${resolver}; grep ^search /etc/resolv.conf`,
    },
  }),
  serviceCase("own-resolver", {
    container: { DNSConfig: { Nameservers: ["10.77.0.250"], Search: ["example.test"], Options: ["ndots:2"] } },
    probes: { resolver: "grep -E '^(nameserver|options|search)' /etc/resolv.conf" },
  }),
  serviceCase("on-host", {
    container: { Args: ["sh", "-c", "mkdir /www; echo host > /www/index.html; exec httpd -f -p 8099 -h /www"] },
    task: { Networks: [{ Target: "host" }] },
    probes: { hostname: "hostname", address: "ip -o -4 addr show eth0 | tr -s ' ' | cut -d' ' -f4" },
  }),
  serviceCase("internal", {
    task: { Networks: [{ Target: "closed" }] },
    probes: {
      interfaces,
      routes,
      "reach its host": fetch("<address of manager1>:8099"),
      "reach its host inside the subnet":
        "(for n in 1 2 3 4 5 6; do timeout 2 wget -qO- http://10.20.3.$n:8099 2>/dev/null & done; wait) | grep . || echo not reached",
    },
  }),
  serviceCase("mtu", {
    task: { Networks: [{ Target: "small" }] },
    probes: { mtu: `${interfaces} | grep ^10.20` },
  }),
  serviceCase("published", {
    container: { Args: server, Hostname: "published" },
    service: {
      EndpointSpec: {
        Mode: "vip",
        Ports: [
          { Name: "mesh", Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "ingress" },
          { Protocol: "tcp", TargetPort: 80, PublishedPort: 8081, PublishMode: "host" },
        ],
      },
    },
    probes: { "interface names": "ls /sys/class/net | grep -E '^(eth|ingress)' | xargs" },
  }),
  serviceCase("port-client", {
    on: "worker1",
    probes: {
      "reach a port in host mode": fetch("<address of manager1>:8081"),
      "reach it on another host": fetch("<address of worker1>:8081"),
    },
  }),
  requestCase("sctp", {
    service: { EndpointSpec: { Ports: [{ Protocol: "sctp", TargetPort: 9, PublishedPort: 9009 }] } },
  }),
  serviceCase("networks-beside-template", {
    service: { Networks: [{ Target: "back", Aliases: ["old-style"], DriverOpts: { note: "ignored" } }] },
    probes: { "resolve its alias": lookUp("old-style") },
  }),
]
