// A container's command, health check and variables, as texts.
import type { ContainerSpec } from "./container-spec.ts"

export const commandOf = ({ Command = [], Args = [] }: ContainerSpec): string => [...Command, ...Args].join(" ")

/** The command of a container's health check, or "" if it has none. */
export const checkOf = ({ Healthcheck }: ContainerSpec): string => (Healthcheck?.Test ?? []).slice(1).join(" ")

export const variableOf = ({ Env = [] }: ContainerSpec, name: string): string | undefined =>
  Env.find((pair) => pair.startsWith(`${name}=`))?.slice(name.length + 1)
