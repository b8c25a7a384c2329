import type { Finding } from '@drover/protocol'
import { warning } from './levels.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { sharedTokensOf } from '../../hosts/orders/secrets/shared-token.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Reports the tokens of an adopted cluster that others may know, one at a time and until they are rotated. */
export const findLeakedTokens = (state: FleetState, { name, resolved }: ClusterRow): readonly Finding[] => {
  const { rotated = {}, exposedTokens, roles } = resolved
  const exposed = (['server-token', 'agent-token'] as const).find(
    (token) => exposedTokens !== undefined && (rotated[token] ?? 0) <= exposedTokens[token],
  )
  if (exposed !== undefined) return [warning('finding.token-exposed', { cluster: name, token: exposed })]
  const isShared =
    sharedTokensOf(state).get(name) === true &&
    (rotated['server-token'] ?? 0) === 0 &&
    Object.values(roles).includes('agent')
  return isShared ? [warning('finding.token-shared', { cluster: name })] : []
}
