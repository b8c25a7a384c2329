import {
  type Action,
  createMessage,
  type HostId,
  type PlannerInput,
  type Round,
  type Wait,
} from '@drover/protocol'
import { WAIT_LIMITS_MS } from './wait.ts'
import { hasMoved } from '../addresses/address-moves.ts'

const NEEDS_NODE_ADDRESS: ReadonlySet<Action['kind']> = new Set([
  'k3s.start',
  'etcd.promote',
  'firewall.stage',
])

const subjectOf = ({ change, host }: Action): HostId => change ?? host

const waitForNodeAddress = ({ spec: { cluster }, resolved }: PlannerInput, id: HostId): Wait => ({
  kind: 'node-address',
  key: `node-address@${id}`,
  reason: createMessage('wait.node-address', { ip: resolved.node[id]?.ip ?? '' }),
  on: [id],
  endsWhen: createMessage('wait.node-address.ends', { cluster }),
  limit: WAIT_LIMITS_MS.offline,
  assume: {},
})

/**
 * Holds back the steps that can only fail because a host has lost its node address. The run then only waits,
 * so that an address move may go ahead. A plan's preview assumes that the address returns.
 */
export const awaitNodeAddresses = (
  input: PlannerInput,
  round: Omit<Round, 'findings'>,
): Omit<Round, 'findings'> => {
  if (input.isPredicted === true) return round
  const held = round.actions.filter(
    (action) => NEEDS_NODE_ADDRESS.has(action.kind) && hasMoved(input, subjectOf(action)),
  )
  const hosts = [...new Set(held.map(subjectOf))]
  return {
    actions: round.actions.filter((action) => !held.includes(action)),
    waits: [...hosts.map((id) => waitForNodeAddress(input, id)), ...round.waits],
  }
}
