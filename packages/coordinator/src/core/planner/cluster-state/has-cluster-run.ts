import type { ResolvedConfig } from '@drover/protocol'
import type { ResolveInput } from './resolve-input.ts'
import { serverIdsOf } from './members.ts'

/**
 * True once any server of a previously approved plan may have written to its datastore. From then on, choices
 * that must be made before the first start can't change.
 */
export const hasClusterEverStarted = (
  { view }: Pick<ResolveInput, 'view'>,
  { roles }: ResolvedConfig,
): boolean =>
  serverIdsOf(roles).some((id) => {
    const host = view.hosts[id]
    if (host === undefined || host.seenAt === null) return true
    const { k3s } = host.own
    return k3s !== null && (k3s.wasActive || k3s.state !== 'stopped')
  })
