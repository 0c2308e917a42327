import type { PlayResult } from "./play.ts"
import type { ParseResult } from "./script.ts"
import { ScriptedGroup } from "./scripted-group.ts"
import { ScriptedNetwork } from "./scripted-network.ts"

/* Deprecated names from earlier releases. Each is an alias of the current name. */

/** @deprecated Use PlayResult. */
export type Played = PlayResult
/** @deprecated Use ParseResult. */
export type Parsed = ParseResult

/** @deprecated Use ScriptedGroup. */
export const Conversation: typeof ScriptedGroup = ScriptedGroup
/** @deprecated Use ScriptedGroup. */
export type Conversation = ScriptedGroup

declare module "./scripted-group.ts" {
  interface ScriptedGroup {
    /** @deprecated Use network. */
    readonly mail: ScriptedNetwork
    /** @deprecated Use takeOutput. */
    take: ScriptedGroup["takeOutput"]
    /** @deprecated Use print. */
    say: ScriptedGroup["print"]
    /** @deprecated Use advance. */
    passTime: ScriptedGroup["advance"]
    /** @deprecated Use fireTimer. */
    hurry: ScriptedGroup["fireTimer"]
  }
}

const group = ScriptedGroup.prototype
group.take = group.takeOutput
group.say = group.print
group.passTime = group.advance
group.hurry = group.fireTimer
Object.defineProperty(group, "mail", {
  get(this: ScriptedGroup) {
    return this.network
  },
})

declare module "./scripted-network.ts" {
  interface ScriptedNetwork {
    /** @deprecated Use messages. */
    readonly letters: ScriptedNetwork["messages"]
    /** @deprecated Use duplicate. */
    repeat: ScriptedNetwork["duplicate"]
  }
}

const network = ScriptedNetwork.prototype
network.repeat = network.duplicate
Object.defineProperty(network, "letters", {
  get(this: ScriptedNetwork) {
    return this.messages
  },
})
