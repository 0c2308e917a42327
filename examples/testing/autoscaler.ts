// A small autoscaler. It knows nothing of Drydock, and would run against a real swarm as it is.
import { setTimeout as sleep } from "node:timers/promises"
import Docker from "dockerode"

export interface AutoscalerOptions {
  /** The managers' addresses, as in DOCKER_HOST. After an error it turns to the next. */
  readonly managers: ReadonlyArray<string>
  readonly service: string
  /** How many replicas the load needs now. A real tool would read a queue's length or a metric. */
  readonly needed: () => number
  /** A planted bug: after an error, repeat the step without checking whether it took effect. */
  readonly retryBlindly?: boolean
}

/** Every ten seconds, moves the service one replica towards what is needed. */
export async function autoscale({ managers, service, needed, retryBlindly }: AutoscalerOptions): Promise<never> {
  let current = 0

  function connect(): Docker.Service {
    const { hostname, port } = new URL(managers[current % managers.length] ?? "")
    return new Docker({ host: hostname, port, protocol: "http" }).getService(service)
  }

  /** Reads the service, and changes its replicas by what `decide` returns. */
  async function change(decide: (replicas: number) => number): Promise<void> {
    // A crashed manager does not close its connections, so every request needs a timeout.
    const abortSignal = AbortSignal.timeout(5_000)
    const { Spec, Version } = await connect().inspect({ abortSignal })
    const step = decide(Spec.Mode.Replicated.Replicas)
    if (step === 0) return
    Spec.Mode.Replicated.Replicas += step
    await connect().update({ ...Spec, version: Version.Index, abortSignal })
  }

  for (;;) {
    let step = 0
    try {
      await change((replicas) => {
        step = Math.sign(needed() - replicas)
        return step
      })
    } catch {
      current++
      // An error does not mean that the update failed: only its answer may be lost.
      if (retryBlindly) await change(() => step).catch(() => {})
    }
    await sleep(10_000)
  }
}
