import { repositoryOf } from "../engine/image-name.ts"
import type { Application } from "./application.ts"
import { registry } from "./registry.ts"
import { postgres, redis } from "./stores.ts"
import { result, vote, worker } from "./voting-app.ts"

const applications: ReadonlyMap<string, Application> = new Map([
  ["redis", redis],
  ["postgres", postgres],
  ["registry", registry],
  ["dockersamples/examplevotingapp_vote", vote],
  ["dockersamples/examplevotingapp_result", result],
  ["dockersamples/examplevotingapp_worker", worker],
])

/** The application behind the image of a registry, if it is simulated. */
export const applicationOf = (reference: string): Application | undefined => applications.get(repositoryOf(reference))
