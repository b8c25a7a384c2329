import { createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import { finding } from '../finding.ts'
import { checkHostSettings } from '../host-setup/check-host-settings.ts'
import type { Member } from '../cluster-state/members.ts'

const otherOwner = (input: PlannerInput, { own, cluster: assigned }: Member): string | null => {
  const owners = [own.claim?.cluster, assigned]
  return (
    owners.find((cluster) => cluster !== undefined && cluster !== null && cluster !== input.spec.cluster) ??
    null
  )
}

const overriddenKeyFindings = ({ id, name, own: { config } }: Member): readonly Finding[] =>
  Object.entries(config?.overridden ?? {}).map(([key, file]) =>
    finding('note', createMessage('finding.overridden', { host: name, file, key }), [id]),
  )

/**
 * Reports a host that belongs to another cluster or isn't active, and config keys that a later drop-in
 * overrides.
 */
export const checkOwnership = (input: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name, state } = member
  const owner = otherOwner(input, member)
  const blockers = [
    state === undefined ? null : createMessage('finding.not-active', { host: name, state }),
    owner === null ? null : createMessage('finding.other-cluster', { host: name, cluster: owner }),
  ]
  return [
    ...blockers.flatMap((message) => (message === null ? [] : [finding('fatal', message, [id])])),
    ...overriddenKeyFindings(member),
    ...checkHostSettings(member),
  ]
}

/**
 * Reports two machines that share one host key. Until the operator decides which is the real host, its
 * actions are replaced by waits.
 */
export const checkClonedHost = ({ id, name, clone }: Member): readonly Finding[] =>
  clone === true ? [finding('asks', createMessage('finding.clone', { host: name }), [id])] : []
