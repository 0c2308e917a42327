/*
 * Stacks of busybox with what real ones have. Services that are asked use host ports and dnsrr, which Swarm serves also on kernels without IPVS.
 */

const server = (prepare: string): string => `
    image: busybox:1.36
    command: [sh, -c, 'mkdir -p /www; ${prepare}; trap "exit 0" TERM; httpd -f -p 80 -h /www & wait']
    healthcheck: { test: [CMD, wget, -qO/dev/null, "http://127.0.0.1/"], interval: 1m, start_period: 5m, start_interval: 1s }`

export const ports = { web: 8080, db: 8081, api: 8082 } as const

/** Not text, and without a line end. */
export const password = Buffer.from([0x70, 0x77, 0x00, 0xff, 0x0d, 0x0a, 0x80])

/** Stateless: a global service on a host port, one behind the routing mesh, and a job. */
export const shop = `
services:
  web:${server("echo web >/www/index.html")}
    ports: [{ target: 80, published: ${ports.web}, mode: host }]
    networks: [front]
    deploy: { mode: global, endpoint_mode: dnsrr, labels: { tier: front } }
  api:${server("cp /greeting /www/index.html")}
    ports: ["${ports.api}:80"]
    configs: [greeting]
    networks: [front]
    deploy: { replicas: 2 }
  seed:
    image: busybox:1.36
    command: ["true"]
    networks: [front]
    deploy: { mode: replicated-job, endpoint_mode: dnsrr, restart_policy: { condition: none } }
networks:
  front: { driver_opts: { com.docker.network.driver.mtu: "1400" } }
configs:
  greeting: { file: greeting.txt }
`

/** Stateful. `db` shows a line for each start on its volume, with its secret's checksum, or "twice" if another still had the volume. */
export const bank = `
services:
  db:
    image: busybox:1.36
    command:
      - sh
      - -c
      - |
        mkdir /data/lock || echo twice >>/data/index.html
        md5sum </run/secrets/password | cut -c-32 >>/data/index.html
        trap "rmdir /data/lock; exit 0" TERM
        httpd -f -p 80 -h /data & wait
    stop_grace_period: 2m
    volumes: ["data:/data"]
    secrets: [{ source: password, mode: 0400 }]
    ports: [{ target: 80, published: ${ports.db}, mode: host }]
    networks: { back: { aliases: [database] } }
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.labels.disk == ssd] } }
  teller:
    image: busybox:1.36
    command: [sleep, 1d]
    stop_signal: SIGKILL
    networks: [back]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname == manager1] } }
networks:
  back: { attachable: true }
volumes:
  data: {}
secrets:
  password: { file: password.bin }
`
