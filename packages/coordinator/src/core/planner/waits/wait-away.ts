import { type HostId, type PlanInput, say, type Wait } from '@drover/protocol'
import { isAway } from '../servers/away.ts'
import { type Member, membersOf } from '../servers/members.ts'

/** True for the wait for an offline agent, which doesn't keep a run from continuing or finishing. */
export const isForAway = ({ key }: Pick<Wait, 'key'>): boolean => key.startsWith('away@')

/** An offline agent gets its changes when it is back, and the operator isn't asked meanwhile. */
export const waitAway = ({ id, name, own, heard }: Member): Wait => ({
  key: `away@${id}`,
  reason: say('wait.away', { host: name }),
  on: [id],
  endsWhen: say('wait.offline.ends'),
  limit: 0,
  assume: { hosts: { [id]: { ...own, ...heard } } },
})

/** The wait reasons that only mean that a host isn't responding. */
const SILENT: readonly Wait['reason']['code'][] = ['wait.offline', 'wait.order.silent']

/** Replaces the waits for skippable offline agents with non-blocking ones. */
export const withAway = (input: PlanInput, waits: readonly Wait[]): readonly Wait[] => {
  if (!waits.some(({ reason }) => SILENT.includes(reason.code))) return waits
  const away = new Map(
    membersOf(input, 'agent').flatMap((agent) => (isAway(input, agent) ? [[agent.id, agent]] : [])),
  )
  return waits.map((wait) => {
    const [id] = wait.on
    const agent = SILENT.includes(wait.reason.code) && id !== undefined ? away.get(id) : undefined
    return agent === undefined ? wait : waitAway(agent)
  })
}

/** Returns the offline agents whose changes a round postpones. */
export const leftForLater = (waits: readonly Wait[]): readonly HostId[] =>
  waits.filter(isForAway).flatMap(({ on }) => on)
