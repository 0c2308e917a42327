import { type Scenario, sleeper } from "./scenario.ts"

/** What a container is given, as the engine tells it afterwards. */
const asked = (title: string, name: string, keys: string, format: string, rest = ""): Scenario => ({
  title,
  name,
  files: { "compose.yaml": `services: { web: { ${sleeper}, ${keys} } }\n${rest}` },
  steps: ["compose up -d", `docker inspect ${name}-web-1 --format '${format}'`],
})

export const containers: ReadonlyArray<Scenario> = [
  asked(
    "environment and labels",
    "environment",
    "environment: { A: one }, labels: { x.y: z }",
    // What the image has follows.
    '{{index .Config.Env 0}} {{index .Config.Labels "x.y"}}',
  ),
  {
    title: "names, user and folder",
    name: "identity",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, container_name: own, hostname: host1, user: '1000:1000', working_dir: /tmp } }`,
    },
    steps: [
      "compose up -d",
      "docker inspect own --format '{{.Config.Hostname}} {{.Config.User}} {{.Config.WorkingDir}}'",
    ],
  },
  asked(
    "limits",
    "limits",
    "mem_limit: 64m, cpus: 0.5, pids_limit: 50, ulimits: { nofile: 1024 }, shm_size: 32m",
    "{{.HostConfig.Memory}} {{.HostConfig.NanoCpus}} {{.HostConfig.PidsLimit}} {{json .HostConfig.Ulimits}} {{.HostConfig.ShmSize}}",
  ),
  asked(
    "limits of a deployment",
    "deployed",
    "deploy: { resources: { limits: { memory: 64M, cpus: '0.25' }, reservations: { memory: 32M } } }",
    "{{.HostConfig.Memory}} {{.HostConfig.NanoCpus}} {{.HostConfig.MemoryReservation}}",
  ),
  asked(
    "rights",
    "rights",
    "cap_add: [NET_ADMIN], cap_drop: [MKNOD], read_only: true, privileged: false, security_opt: ['no-new-privileges:true'], group_add: ['44']",
    "{{json .HostConfig.CapAdd}} {{json .HostConfig.CapDrop}} {{.HostConfig.ReadonlyRootfs}} {{json .HostConfig.SecurityOpt}} {{json .HostConfig.GroupAdd}}",
  ),
  asked("restart policies", "policy", "restart: 'on-failure:3'", "{{json .HostConfig.RestartPolicy}}"),
  asked(
    "names of other hosts",
    "hosts",
    "extra_hosts: ['other:10.1.2.3', 'six=::1'], dns: 10.0.0.1, dns_search: [example.com]",
    "{{json .HostConfig.ExtraHosts}} {{json .HostConfig.Dns}} {{json .HostConfig.DnsSearch}}",
  ),
  asked(
    "a health check",
    "health",
    "healthcheck: { test: 'true', interval: 1s, timeout: 2s, retries: 5, start_period: 3s }",
    "{{json .Config.Healthcheck}}",
  ),
  asked(
    "logging",
    "logging",
    "logging: { driver: json-file, options: { max-size: 1m } }",
    "{{json .HostConfig.LogConfig}}",
  ),
  asked(
    "devices and kernel settings",
    "devices",
    "devices: ['/dev/null:/dev/nothing:r'], sysctls: { net.core.somaxconn: 128 }, init: true",
    "{{json .HostConfig.Devices}} {{json .HostConfig.Sysctls}} {{.HostConfig.Init}}",
  ),
  asked(
    "published ports",
    "published",
    "ports: ['8081:80', '127.0.0.1:8082:81/udp', '9000-9001:9000-9001'], expose: ['70/tcp']",
    "{{json .HostConfig.PortBindings}} {{json .Config.ExposedPorts}}",
  ),
  asked(
    "folders of the host and memory",
    "mounts",
    "volumes: ['./data:/data:ro', { type: tmpfs, target: /memory, tmpfs: { size: 1048576 } }], tmpfs: /fast",
    // Mounts have no order.
    '{{range .Mounts}}{{if eq .Destination "/data"}}{{.Type}} {{.Destination}} {{.RW}} {{end}}{{end}}{{range .Mounts}}{{if eq .Destination "/memory"}}{{.Type}} {{.Destination}} {{.RW}} {{end}}{{end}}{{json .HostConfig.Tmpfs}}',
  ),
  {
    title: "networks of one's own",
    name: "networks",
    files: {
      "compose.yaml": `services:
  web: { ${sleeper}, networks: { front: { aliases: [www] }, back: { ipv4_address: 10.231.5.9 } } }
  db: { ${sleeper}, networks: [back] }
networks:
  front: { driver: bridge, internal: true, labels: { a: b } }
  back: { name: own-name, ipam: { config: [{ subnet: 10.231.5.0/24 }] } }
`,
    },
    steps: [
      "compose up -d",
      "docker network inspect networks_front own-name --format '{{.Name}} {{.Internal}} {{index .Labels \"com.docker.compose.config-hash\"}}'",
      "docker inspect networks-web-1 --format '{{range $name, $one := .NetworkSettings.Networks}}{{$name}} {{json $one.Aliases}} {{end}}'",
      "compose exec web sh -c 'nslookup db > /dev/null'",
    ],
  },
  {
    title: "networks and volumes of others are used, not made",
    name: "external",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, networks: [theirs], volumes: ['kept:/data'] } }
networks: { theirs: { external: true } }
volumes: { kept: { external: true } }
`,
    },
    steps: [
      "compose up -d",
      "docker network create theirs > /dev/null",
      "compose up -d",
      "docker volume create kept",
      "compose up -d",
      "compose down -v",
      "docker volume rm kept && docker network rm theirs",
    ],
  },
  {
    title: "the labels of a container",
    name: "labels",
    files: { "compose.yaml": `services: { web: { ${sleeper}, depends_on: [db] }, db: { ${sleeper} } }` },
    steps: [
      "compose up -d",
      [
        "docker inspect labels-web-1 --format '{{json .Config.Labels}}' | tr , '\\n'",
        /"com.docker.compose.(version|image)":"[^"]*"/g,
      ],
    ],
  },
]
