import { Capability, type Finding, type PlannerInput, type Message, createMessage } from '@drover/protocol'
import { isAdopted } from '../cluster-state/adoption-state.ts'
import type { Member } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'

/** Returns one message for each setting of the k3s service that overrides Drover's config file. */
export const serviceOverrideMessages = (
  host: string,
  overrides: Readonly<Record<string, string>> = {},
): readonly Message[] =>
  Object.entries(overrides).map(([name, file]) =>
    createMessage('finding.service-override', { host, name, file }),
  )

/**
 * Warns when k3s on a host won't start as the spec says, because its systemd unit overrides a setting or an
 * older Drover wrote wrong values when adopting it.
 */
export const checkHostSettings = (input: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name: host, own } = member
  if (own.config === null) return []
  const { serviceOverrides, repairable, damaged } = own.config
  const { cluster } = input.spec
  const isUnchecked = isAdopted(input, id) && member.capability < Capability.exactAdoption
  return [
    ...(isUnchecked ? [createMessage('finding.settings-unchecked', { host })] : []),
    ...serviceOverrideMessages(host, serviceOverrides),
    ...(repairable === undefined
      ? []
      : [createMessage('finding.settings-repairable', { host, cluster, options: repairable.join(', ') })]),
    ...(damaged === undefined
      ? []
      : [createMessage('finding.settings-damaged', { host, options: damaged.join(', ') })]),
  ].map((message) => finding('asks', message, [id]))
}
