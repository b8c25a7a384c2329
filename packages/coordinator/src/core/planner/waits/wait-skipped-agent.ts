import { type HostId, type PlannerInput, createMessage, type Wait } from '@drover/protocol'
import { isSkippableOfflineAgent } from '../cluster-state/offline-agents.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'

/** True for the wait for an offline agent, which doesn't keep a run from continuing or finishing. */
export const isSkippedAgentWait = ({ key }: Pick<Wait, 'key'>): boolean => key.startsWith('away@')

/** An offline agent gets its changes when it is back, and the operator isn't asked meanwhile. */
export const waitSkippedAgent = ({ id, name, own, heard }: Member): Wait => ({
  key: `away@${id}`,
  reason: createMessage('wait.away', { host: name }),
  on: [id],
  endsWhen: createMessage('wait.offline.ends'),
  limit: 0,
  assume: { hosts: { [id]: { ...own, ...heard } } },
})

/** The wait reasons that only mean that a host isn't responding. */
const UNREACHABLE_CODES: readonly Wait['reason']['code'][] = ['wait.offline', 'wait.order.silent']

/** Replaces the waits for skippable offline agents with non-blocking ones. */
export const withSkippedAgents = (input: PlannerInput, waits: readonly Wait[]): readonly Wait[] => {
  if (!waits.some(({ reason }) => UNREACHABLE_CODES.includes(reason.code))) return waits
  const skipped = new Map(
    membersOf(input, 'agent').flatMap((agent) =>
      isSkippableOfflineAgent(input, agent) ? [[agent.id, agent]] : [],
    ),
  )
  return waits.map((wait) => {
    const [id] = wait.on
    const agent =
      UNREACHABLE_CODES.includes(wait.reason.code) && id !== undefined ? skipped.get(id) : undefined
    return agent === undefined ? wait : waitSkippedAgent(agent)
  })
}

/** Returns the offline agents whose changes a round postpones. */
export const skippedAgentsOf = (waits: readonly Wait[]): readonly HostId[] =>
  waits.filter(isSkippedAgentWait).flatMap(({ on }) => on)
