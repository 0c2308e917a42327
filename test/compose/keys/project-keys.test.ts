import { describe, expect, it } from "vitest"
import { containerBody } from "../../../compose/engine/container-body.ts"
import { supportTable } from "../../../compose/support.ts"
import { projectOf } from "../project.ts"

const bodyOf = (line: string): string => {
  const project = projectOf(`services:\n  web:\n    image: x\n    ${line}\n  db: { image: y }\nvolumes: { data: }\n`)
  const options = {
    name: "shop-web-1",
    image: "x",
    labels: {},
    containersOf: (key: string) => [{ id: key, name: `shop-${key}-1` }],
  }
  return JSON.stringify(containerBody(project, "web", project.services.get("web") ?? {}, options))
}

/** They decide how a container comes to be, not what it is. */
const others =
  /^(attach|build|container_name|depends_on|develop|extends|image|platform|post_start|pre_start|pre_stop|profiles|pull_policy|pull_refresh_after|scale|secrets|configs|env_file|label_file)$/

const texts: Readonly<Record<string, string>> = {
  blkio_config: "{ weight: 300 }",
  cgroup: "host",
  command: "ls",
  cpu_count: "2",
  cpu_percent: "50",
  cpus: "0.5",
  deploy: "{ resources: { limits: { memory: 64M } } }",
  devices: "['/dev/null']",
  entrypoint: "ls",
  environment: "{ A: b }",
  expose: "['70']",
  external_links: "['other']",
  extra_hosts: "['a:1.2.3.4']",
  gpus: "all",
  healthcheck: "{ test: ls }",
  ipc: "host",
  labels: "{ a: b }",
  annotations: "{ a: b }",
  links: "[db]",
  logging: "{ driver: none }",
  networks: "{ default: { aliases: [www] } }",
  network_mode: "host",
  ports: "['80']",
  restart: "always",
  storage_opt: "{ size: 1G }",
  stop_grace_period: "3s",
  sysctls: "{ a.b: 1 }",
  ulimits: "{ nofile: 5 }",
  volumes: "['data:/data']",
  volumes_from: "[db]",
  mac_address: "'02:42:ac:11:65:43'",
  user: "me",
}
const sampleOf = (key: string): string => {
  if (texts[key] !== undefined) return texts[key]
  if (/^(cap_|dns|device_cgroup|group_add|security_opt|tmpfs)/.test(key)) return "['a']"
  if (/^(init|privileged|read_only|tty|stdin_open|oom_kill_disable)$/.test(key)) return "true"
  if (/^(mem|shm)/.test(key)) return key === "mem_swappiness" ? "5" : "64m"
  return /^(cpu_|pids|oom)/.test(key) ? "5" : "some"
}

describe("the table of keys matches what compose up does", () => {
  const keys = supportTable().flatMap(({ key, compose }) => {
    const name = /^services\.\*\.([a-z_]+)$/.exec(key)?.[1]
    return name === undefined || compose === "refused" || others.test(name) ? [] : [[name, compose] as const]
  })

  it.each(keys)("%s: %s", (key, compose) => {
    if (compose === "supported") expect(bodyOf(`${key}: ${sampleOf(key)}`)).not.toBe(bodyOf(""))
    else expect(compose).toBe("without effect")
  })
})
