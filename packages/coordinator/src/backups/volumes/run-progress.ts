import { type AttemptCounts, createProgress, type Progress } from '@drover/protocol'
import { restoreProgressOf, type StepOfVolumes } from '@drover/protocol/volumes'
import { givenUpKeyOf } from '../../core/planner/restore/restore-volumes.ts'
import { MAX_STEP_RETRIES } from '../../core/reconciler/check-approval.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import type { RunRow } from '../../store/runs.ts'

const progressKeysOf = (actionKey: string, { done, failed, error }: AttemptCounts): readonly string[] => {
  const kind = actionKey.slice(0, actionKey.indexOf('@'))
  const keys = restoreProgressOf(kind, stepParamsOf({ actionKey }) as StepOfVolumes)
  if (done > 0) return keys
  return error !== undefined || failed > MAX_STEP_RETRIES ? keys.map(givenUpKeyOf) : []
}

/** No host reports which steps for volumes are done, so the run's own record says it. */
export const volumeProgressOf = (run: RunRow | undefined): Progress =>
  createProgress(
    Object.entries(run?.attempts ?? {})
      .filter(([key]) => /^(?:volume|workload|namespace)\./.test(key))
      .flatMap(([key, attempts]) => progressKeysOf(key, attempts)),
  )
