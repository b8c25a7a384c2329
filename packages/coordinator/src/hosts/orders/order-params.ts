import { type Action, type Json, paramsForAgent, type ResolvedConfig } from '@drover/protocol'
import { firewallMembersOf } from '../../core/planner/firewall/ruleset.ts'

/**
 * Values that are only known when an order is created: the resolved config, the cluster's CA (null if there
 * is none to send) and the capability level of the host's Drover agent.
 */
export type OrderParamsContext = {
  readonly settled: ResolvedConfig | null
  readonly ca: string | null
  readonly capability: number
}

/** Whether the action writes the tokens of a host that joins the cluster through another host. */
const configuresJoin = ({ kind, params }: Action): boolean =>
  (kind === 'k3s.adopt' && !params.tells) ||
  (kind === 'k3s.config' && 'server' in params.config) ||
  (kind === 'k3s.start' && (params.role === 'agent' || !params.initialises))

/**
 * Builds the params sent to a host for a step, leaving out optional ones that its Drover agent is too old
 * for.
 *
 * A plan has only the digest of a firewall's member list, so the list is added here; this throws if the two
 * don't match. Joining hosts also get the cluster's CA hash, which doesn't exist until the first server
 * starts.
 */
export const buildOrderParams = (action: Action, context: OrderParamsContext): Json =>
  paramsForAgent({ kind: action.kind, params: completeParams(action, context) }, context.capability)

const completeParams = (action: Action, { settled: resolved, ca }: OrderParamsContext): unknown => {
  const { kind, params } = action
  if (ca !== null && configuresJoin(action)) return { ...params, ca }
  if (kind !== 'firewall.stage' && kind !== 'firewall.members') return params
  const members = resolved === null ? null : firewallMembersOf(resolved)
  if (members === null || members.ref.digest !== params.members.digest)
    throw new Error(`${kind} names members that the cluster doesn't have`)
  return { ...params, list: members.list }
}
