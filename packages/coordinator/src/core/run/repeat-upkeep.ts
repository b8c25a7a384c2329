// Nobody watches an automatic repair or address move, so it repeats a harmless step until that works.
import { HOUR_MS, isStepKind, type MessageCode, MINUTE_MS, type Ms, type Run } from '@drover/protocol'
import { isDisruptive } from '../planner/actions/action.ts'
import { stepDefinitionOf } from '../planner/step-of.ts'
import type { RunOrigin } from './purpose.ts'
import { hasWaitedInVain } from './open-runs.ts'

const STEP_FAILURES: readonly MessageCode[] = ['run.asks.again', 'order.failed', 'order.refused']

/**
 * Whether a run is upkeep that has stopped at a harmless step or a wait. Continuing repeats every step that
 * has failed, so each of those must be harmless too. `hasUpkeepLeft`: a person's run has taken over a move or
 * a replacement, which no policy would start again.
 */
export const repeatsByItself = (
  { origin, state, attempts }: Pick<Run, 'state' | 'attempts'> & { readonly origin: RunOrigin },
  paramsOf: (actionKey: string) => unknown,
  hasUpkeepLeft = false,
): boolean => {
  if (origin !== 'repair' && origin !== 'follow-addresses' && !hasUpkeepLeft) return false
  if (state.kind !== 'asking') return false
  if (!STEP_FAILURES.includes(state.said.code) && !hasWaitedInVain({ state })) return false
  return Object.entries(attempts).every(([key, { done, failed }]) => {
    const [kind = ''] = key.split('@', 1)
    const isFailing = failed > 0 && (done === 0 || kind === state.said.args['kind'])
    return !isFailing || isHarmless(kind, paramsOf(key))
  })
}

/** Even the first start of k3s can leave a host or etcd changed when it fails. */
const isHarmless = (kind: string, params: unknown): boolean =>
  isStepKind(kind) && kind !== 'k3s.start' && !isDisruptive(stepDefinitionOf(kind).class(params as never))

/** Returns how long such a run waits, after it has continued by itself this many times. */
export const repeatDelayOf = (repeats: number): Ms => Math.min(HOUR_MS, MINUTE_MS * 2 ** repeats)
