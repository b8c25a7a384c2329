import { type Action, type Json, paramsForAgent, type Settled } from '@drover/protocol'
import { settledMembers } from '../core/planner/firewall/ruleset.ts'

/**
 * What is only known as an order is made: the settled choices, the cluster's CA (null: none to name), and the
 * capability of the host's Drover agent.
 */
export type KnownNow = {
  readonly settled: Settled | null
  readonly ca: string | null
  readonly capability: number
}

/** True for what writes the tokens of a host that finds its cluster by another one. */
const joins = ({ kind, params }: Action): boolean =>
  (kind === 'k3s.adopt' && !params.tells) ||
  (kind === 'k3s.config' && 'server' in params.config) ||
  (kind === 'k3s.start' && (params.role === 'agent' || !params.initialises))

/**
 * The params of an action as its order carries them. Members that it names by digest go along as a list: it
 * throws where the cluster's members are not those that were approved; the agent holds the list against the
 * digest as well. Joiners get the CA to look for, which no approval could name: there is none before the
 * first server has started. Optional params that the host's Drover agent doesn't know are left out.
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
