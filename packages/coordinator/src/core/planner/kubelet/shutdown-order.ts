import { Capability, type HostId, type ResolvedConfig, shutdownGraceOf } from '@drover/protocol'
import { usesLonghorn } from '../addons/check-longhorn.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { keepsKubeletSettings } from './keep-settings.ts'

/**
 * A new cluster lets its storage stop last, and one that runs is restarted for that only if it has Longhorn.
 * An older Drover agent wouldn't find the grace period in those settings.
 */
export const resolveShutdownOrder = (
  input: ResolveInput,
  roles: ResolvedConfig['roles'],
): Pick<ResolvedConfig, 'storageStopsLast'> => {
  const { spec, previous, view } = input
  if (shutdownGraceOf(spec) === undefined) return {}
  if (previous?.storageStopsLast === true) return { storageStopsLast: true }
  const areAble = (Object.keys(roles) as HostId[]).every(
    (id) => (view.hosts[id]?.capability ?? Infinity) >= Capability.applicationHealth,
  )
  const isWanted = !previous || (usesLonghorn(input) && !keepsKubeletSettings(input))
  return areAble && isWanted ? { storageStopsLast: true } : {}
}
