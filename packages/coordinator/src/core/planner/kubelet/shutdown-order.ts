import { type ResolvedConfig, shutdownGraceOf } from '@drover/protocol'
import { usesLonghorn } from '../addons/check-longhorn.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { keepsKubeletSettings } from './keep-settings.ts'

/** A new cluster lets its storage stop last, and one that runs is restarted for that only if it has Longhorn. */
export const resolveShutdownOrder = (input: ResolveInput): Pick<ResolvedConfig, 'storageStopsLast'> => {
  const { spec, previous } = input
  if (shutdownGraceOf(spec) === undefined) return {}
  if (previous?.storageStopsLast === true) return { storageStopsLast: true }
  const isWanted = !previous || (usesLonghorn(input) && !keepsKubeletSettings(input))
  return isWanted ? { storageStopsLast: true } : {}
}
