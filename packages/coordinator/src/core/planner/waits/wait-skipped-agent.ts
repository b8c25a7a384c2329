import { createMessage, type HostId, type PlannerInput, type Wait } from '@drover/protocol'
import { hasMoved } from '../addresses/address-moves.ts'
import { isSkippableOfflineAgent, type Member, membersOf } from '../cluster-state/members.ts'
import { openRequestsOf } from '../requests.ts'

/** True for the wait for an absent agent, which doesn't keep a run from continuing or finishing. */
export const isSkippedAgentWait = ({ kind }: Wait): boolean =>
  kind === 'skipped-agent' || kind === 'moved-member'

/** True for the wait for a member with a new address, which only another plan can end. */
export const isMovedMemberWait = ({ kind }: Wait): boolean => kind === 'moved-member'

const movedMemberWait = ({ id, name }: Member): Wait => ({
  kind: 'moved-member',
  key: `away@${id}`,
  reason: createMessage('wait.moved', { host: name }),
  on: [id],
  endsWhen: createMessage('wait.moved.ends'),
  limit: 0,
  assume: {},
})

const offlineAgentWait = ({ id, name, own, external }: Member): Wait => ({
  kind: 'skipped-agent',
  key: `away@${id}`,
  reason: createMessage('wait.away', { host: name }),
  on: [id],
  endsWhen: createMessage('wait.offline.ends'),
  limit: 0,
  assume: { hosts: { [id]: { ...own, ...external } } },
})

/**
 * Builds the non-blocking wait for an absent agent. The agent gets its changes when it is back, and the
 * operator isn't asked meanwhile.
 */
export const skippedAgentWait = (input: PlannerInput, member: Member): Wait =>
  hasMoved(input, member.id) ? movedMemberWait(member) : offlineAgentWait(member)

/** True for the waits that only mean that a host isn't responding. */
const isOfflineWait = ({ kind }: Wait): boolean => kind === 'offline' || kind === 'order-offline'

/** No agent catches up on the move or restore of a volume, so its run must not end without that agent. */
const hasVolumeWork = (input: PlannerInput, id: HostId): boolean =>
  openRequestsOf(input, 'restore-volumes').some(({ params }) =>
    params.volumes.some(({ host, from }) => host === id || from?.host === id),
  )

/** Replaces the waits for skippable offline agents with non-blocking ones. */
export const withSkippedAgentWaits = (input: PlannerInput, waits: readonly Wait[]): readonly Wait[] => {
  if (!waits.some(isOfflineWait)) return waits
  const skipped = new Map(
    membersOf(input).flatMap((agent) => (isSkippableOfflineAgent(input, agent) ? [[agent.id, agent]] : [])),
  )
  return waits.map((wait) => {
    const [id] = wait.on
    const agent = isOfflineWait(wait) && id !== undefined ? skipped.get(id) : undefined
    return agent === undefined || hasVolumeWork(input, agent.id) ? wait : skippedAgentWait(input, agent)
  })
}

/** Returns the offline agents whose changes a round postpones. */
export const skippedAgentsOf = (waits: readonly Wait[]): readonly HostId[] =>
  waits.filter(isSkippedAgentWait).flatMap(({ on }) => on)
