import type { Random } from "../../../../core/random.ts"
import type { Survey, SurveyedShop } from "./surveyed-shop.ts"

/** A fault that has been injected. */
export interface Fault {
  /** What a reader needs to know. The frame must have all of it in one place. */
  readonly facts: ReadonlyArray<RegExp>
  readonly isRepaired: (survey: Survey) => boolean
}

export interface Scene {
  readonly shop: SurveyedShop
  readonly random: Random
  /** A stateless service that no other fault of the incident strikes. */
  readonly victim: "web" | "api"
}

export interface Kind {
  readonly name: string
  /** A public report of such an incident on Docker Swarm. */
  readonly report: string
  /** Two faults that need the same thing would hide each other, so they are not drawn together. */
  readonly needs?: "file" | "proxy" | "mailer" | "workers" | "managers"
  readonly inject: (scene: Scene) => Fault | Promise<Fault>
}

export const moby = (issue: number): string => `https://github.com/moby/moby/issues/${issue}`

/** The screen may leave out the name of the stack. */
export const serviceFault = (service: string, ...facts: ReadonlyArray<RegExp>): Fault => ({
  facts: [new RegExp(`(\\b|_)${service.replace("shop_", "")}\\b`), ...facts],
  isRepaired: ({ working }) => working.has(service),
})
