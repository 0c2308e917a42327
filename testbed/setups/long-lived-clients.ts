import type { HostSetup } from "./setup.ts"

/** Clients that keep one UDP socket for as long as they run, as those of statsd and syslog do. */
export const udpClients: HostSetup = { name: "udp-clients", clients: "udp" }

/** Clients that keep a WebSocket until its server closes it, with messages of several packets. */
export const webSocketClients: HostSetup = { name: "websocket-clients", clients: "websocket" }
