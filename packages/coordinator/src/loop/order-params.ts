import { type Action, type Json, paramsForAgent, type Settled } from '@drover/protocol'
import { settledMembers } from '../core/planner/firewall/ruleset.ts'

/**
 * Values that are only known when an order is created: the resolved config, the cluster's CA (null if there
 * is none to send) and the capability level of the host's Drover agent.
 */
export type KnownNow = {
  readonly settled: Settled | null
  readonly ca: string | null
  readonly capability: number
}

/** Whether the action writes the tokens of a host that joins the cluster through another host. */
const joins = ({ kind, params }: Action): boolean =>
  (kind === 'k3s.adopt' && !params.tells) ||
  (kind === 'k3s.config' && 'server' in params.config) ||
  (kind === 'k3s.start' && (params.role === 'agent' || !params.initialises))

/**
 * Builds the params that an action's order carries, without optional ones that the host's Drover agent
 * doesn't know. A member digest is expanded to the member list, which the agent also checks; this throws if
 * the members aren't the approved ones. Joining hosts get the expected CA, which no plan could name because
 * it doesn't exist until the first server starts.
 */
export const orderParams = (action: Action, known: KnownNow): Json =>
  paramsForAgent({ kind: action.kind, params: completeParams(action, known) }, known.capability)

const completeParams = (action: Action, { settled, ca }: KnownNow): unknown => {
  const { kind, params } = action
  if (ca !== null && joins(action)) return { ...params, ca }
  if (kind !== 'firewall.stage' && kind !== 'firewall.members') return params
  const members = settled === null ? null : settledMembers(settled)
  if (members === null || members.ref.digest !== params.members.digest)
    throw new Error(`${kind} names members that the cluster doesn't have`)
  return { ...params, list: members.list }
}
