import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { wantsOsMaintenance } from '../../resources/os-updates-spec.ts'
import type { SpecIssue } from '../errors/spec-error.ts'

/** Rejects automatic OS updates without a window, because they would never run. */
export const checkOsUpdates = (spec: ClusterSpec): readonly SpecIssue[] =>
  wantsOsMaintenance(spec) && spec.upgrade?.window === undefined
    ? [
        {
          path: ['osUpdates'],
          reason: 'needs a window to run in: add upgrade.window, such as Sat 02:00-05:00',
        },
      ]
    : []
