import { type Finding, type PlanInput, say } from '@drover/protocol'
import { finding } from './finding.ts'
import { findHostSettings } from './host-settings.ts'
import type { Member } from '../servers/members.ts'

const otherOwner = (input: PlanInput, { own, cluster: given }: Member): string | null => {
  const owners = [own.claim?.cluster, given]
  return (
    owners.find((cluster) => cluster !== undefined && cluster !== null && cluster !== input.spec.cluster) ??
    null
  )
}

const overridden = ({ id, name, own: { config } }: Member): readonly Finding[] =>
  Object.entries(config?.overridden ?? {}).map(([key, file]) =>
    finding('note', say('finding.overridden', { host: name, file, key }), [id]),
  )

/**
 * Reports a host that belongs to another cluster or isn't active, and config keys that a later drop-in
 * overrides.
 */
export const findOwner = (input: PlanInput, member: Member): readonly Finding[] => {
  const { id, name, state } = member
  const owner = otherOwner(input, member)
  const against = [
    state === undefined ? null : say('finding.not-active', { host: name, state }),
    owner === null ? null : say('finding.other-cluster', { host: name, cluster: owner }),
  ]
  return [
    ...against.flatMap((said) => (said === null ? [] : [finding('fatal', said, [id])])),
    ...overridden(member),
    ...findHostSettings(input, member),
  ]
}
