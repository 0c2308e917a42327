import type { LiveCluster } from "../cluster.ts"
import type { Dockerd } from "../dockerd.ts"
import type { Machine } from "../lan.ts"

/** A host that is given a set-up. */
export interface TestHost {
  /** "manager1", "worker2" */
  readonly name: string
  readonly machine: Machine
  /** Its engine; undefined while it has not begun, and on a host whose engine is simulated or shared. */
  readonly engine: Dockerd | undefined
  /** A shell script in the host's network namespace; what it prints. */
  readonly sh: (script: string) => Promise<string>
}

/**
 * What people have on their hosts, or do to them, and the product has to live with. Tests run on such hosts when asked to:
 * `DRYDOCK_SETUPS=tidied-rules,strict-sysctls`, or `--setups` where there are flags.
 */
export interface HostSetup {
  /** By which one asks for it. */
  readonly name: string
  /** Programs that it needs. */
  readonly programs?: ReadonlyArray<string>
  /** More options of the host's engine, as /etc/docker/daemon.json would have them. */
  readonly engineFlags?: ReadonlyArray<string>
  /** More options of the host's daemon. */
  readonly daemonFlags?: ReadonlyArray<string>
  /** More variables of the host's engine and daemon. */
  readonly environment?: (host: TestHost) => Readonly<Record<string, string>>
  /** How the hosts are connected, if not by one switch. */
  readonly lan?: "routed"
  /** How the redeploy test creates its network on such hosts. */
  readonly overlay?: { readonly subnet?: string; readonly options?: Readonly<Record<string, string>> }
  /** Long-lived clients that the redeploy test runs on each host, and outside. */
  readonly clients?: "udp" | "websocket"
  /** Before the engine begins. */
  readonly boot?: (host: TestHost) => Promise<void>
  /** Once the engine runs, before the daemon begins. */
  readonly prepare?: (host: TestHost) => Promise<void>
  /** Once for all hosts, when their daemons have formed a swarm. */
  readonly formed?: (cluster: LiveCluster) => Promise<void>
  /** At any moment while tests run, again and again. No request, and no test, may suffer from it. */
  readonly disturb?: (host: TestHost) => Promise<void>
  /** Between two disturbances of a host, in milliseconds; otherwise 2 to 15 seconds. */
  readonly every_ms?: readonly [min: number, max: number]
  /** Undoes what does not end with the host's network namespace and the processes in it. */
  readonly remove?: (host: TestHost) => Promise<void>
}
