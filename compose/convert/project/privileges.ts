import type { Privileges } from "../../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"

const selinuxMembers: Readonly<Record<string, string>> = { user: "User", role: "Role", type: "Type", level: "Level" }

/**
 * Adds a security option to a spec's `Privileges`, as Docker's swarm has them. Undefined if they have no field for it.
 */
export function withSecurityOption(spec: ServiceSpec, option: string): ServiceSpec | undefined {
  const { ContainerSpec } = spec.TaskTemplate
  const Privileges = privilegesWith(ContainerSpec?.Privileges, option)
  return (
    Privileges && { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Privileges } } }
  )
}

function privilegesWith(privileges: Privileges | undefined, option: string): Privileges | undefined {
  if (/^no-new-privileges([=:]true)?$/.test(option)) return { ...privileges, NoNewPrivileges: true }
  const profile = /^seccomp=(\{.*)$/s.exec(option)?.[1]
  if (profile) return { ...privileges, Seccomp: { Mode: "custom", Profile: Buffer.from(profile).toString("base64") } }
  const [, part = "", value] = /^label[=:](user|role|type|level):(.+)$/.exec(option) ?? []
  const member = selinuxMembers[part]
  return member ? { ...privileges, SELinuxContext: { ...privileges?.SELinuxContext, [member]: value } } : undefined
}
