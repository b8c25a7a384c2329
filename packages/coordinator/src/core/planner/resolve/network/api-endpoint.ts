import { createMessage, type Message, type ResolvedConfig } from '@drover/protocol'
import type { RoleAssignment } from '../roles/assign.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'

/**
 * Returns the previous API endpoint if a remaining server has that address, so that kubeconfigs stay valid
 * when the first server changes.
 */
const keptEndpoint = (
  { previous }: ResolveInput,
  servers: readonly (string | undefined)[],
): string | undefined =>
  previous !== null && servers.includes(previous.apiEndpoint) ? previous.apiEndpoint : undefined

/**
 * Picks the API endpoint: the spec's, else the virtual IP, else the one already in kubeconfigs, else the
 * first server's address.
 */
export const chooseEndpoint = (
  input: ResolveInput,
  { roles, leaving }: RoleAssignment,
  { seed, node, move }: Pick<ResolvedConfig, 'seed' | 'node' | 'move'>,
): string => {
  // A server that is off while its cluster moves is still listed with its old address.
  const servers = (move?.servers ?? [...roles.keys()]).filter(
    (id) => roles.get(id) === 'server' && !leaving.has(id),
  )
  return (
    input.spec.apiEndpoint ??
    input.spec.vip?.address ??
    keptEndpoint(
      input,
      servers.map((id) => node[id]?.ip),
    ) ??
    node[seed]?.ip ??
    ''
  )
}

export const whyEndpoint = ({ apiEndpoint: named, vip }: ResolveInput['spec'], endpoint: string): Message => {
  if (named !== undefined) return createMessage('endpoint.spec', { endpoint })
  if (vip !== undefined) return createMessage('endpoint.vip', { endpoint })
  return endpoint === '' ? createMessage('endpoint.none') : createMessage('endpoint.first', { endpoint })
}
