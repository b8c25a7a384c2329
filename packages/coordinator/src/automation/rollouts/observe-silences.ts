import { UNREACHABLE_AFTER_MS } from '@drover/protocol/summary'
import { namedCanariesOf } from '../../core/rollouts/choose-wave.ts'
import type { Rollout, RolloutItem } from '../../core/rollouts/rollout.ts'
import { type Silence, type Silences, wasChanged } from '../../core/rollouts/silence.ts'
import { mayBeSwitchedOff, offlineAllowanceOf, SETTLING_MS } from '../../core/run/absence.ts'
import type { Context } from '../../fleet/context.ts'
import { connectedSinceOf, silentSinceOf } from '../../fleet/state/absences.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isReconnectingAfterStart } from './obstacles.ts'
import { isRebootExpected } from '../../fleet/state/activity.ts'

type Deps = Pick<Context, 'state' | 'now' | 'startedAt'>

/** A box isn't silent while Drover is rebooting it, or while it may be finding a restarted coordinator. */
export const silenceOf = (context: Deps, cluster: ClusterRow): Silence | null => {
  const { state, now, startedAt } = context
  const since = silentSinceOf(state, cluster)
  if (since === null || now() - since < UNREACHABLE_AFTER_MS) return null
  const isReconnecting = since > startedAt - SETTLING_MS && isReconnectingAfterStart(context)
  if (isReconnecting || isRebootExpected(state, cluster.resolved.seed, now())) return null
  return { since, allowanceMs: offlineAllowanceOf(cluster.spec) }
}

/** A canary that is back gets a few minutes to become ready for its turn. */
const canarySilenceOf = (context: Deps, cluster: ClusterRow): Silence =>
  silenceOf(context, cluster) ?? {
    since: connectedSinceOf(context.state, cluster) ?? context.now(),
    allowanceMs: SETTLING_MS,
  }

export const observeSilences = (context: Deps, rollout: Rollout): Silences => {
  const entriesOf = (items: readonly RolloutItem[], observe: typeof silenceOf) =>
    items.flatMap(({ name, cluster }) => {
      const row = context.state.clusters.get(cluster ?? '')
      const silence = row !== undefined && mayBeSwitchedOff(row) ? observe(context, row) : null
      return silence === null ? [] : [[name, silence] as const]
    })
  const canaries = namedCanariesOf(rollout).filter(({ state }) => state === 'postponed')
  return new Map([
    ...entriesOf(rollout.items.filter(wasChanged), silenceOf),
    ...entriesOf(canaries, canarySilenceOf),
  ])
}
