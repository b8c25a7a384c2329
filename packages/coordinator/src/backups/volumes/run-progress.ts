import { restoreProgressOf, type StepOfVolumes } from '@drover/protocol/volumes'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import type { RunRow } from '../../store/runs.ts'

/** No host reports which steps for volumes are done, so the run's own record says it. */
export const volumeProgressOf = (run: RunRow | undefined): Record<string, true> =>
  Object.fromEntries(
    Object.entries(run?.attempts ?? {})
      .filter(([key, attempts]) => /^(?:volume|workload)\./.test(key) && attempts.done > 0)
      .flatMap(([actionKey]) => {
        const kind = actionKey.slice(0, actionKey.indexOf('@'))
        return Object.entries(restoreProgressOf(kind, stepParamsOf({ actionKey }) as StepOfVolumes))
      }),
  )
