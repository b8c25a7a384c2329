import type { HostId } from '@drover/protocol'
import type { RolloutPlan } from '@drover/protocol/rollouts'
import type { Rollout } from '../../../core/rollouts/rollout.ts'
import { clusterOfHost, type FleetState } from '../../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'
import { canaryErrorOf } from '../create-rollout.ts'
import { applyParamsOf, specParamsOf } from './params.ts'

type Errors = RolloutPlan['errors']

/** Each plan is made by itself, so two may have chosen the same unassigned host. */
const findSharedHosts = (state: FleetState, { items }: Rollout): Errors => {
  const owners = new Map<HostId, string>()
  return items.flatMap((item) =>
    item.hosts.flatMap((id) => {
      const [{ file }, other] = [specParamsOf(item), owners.get(id)]
      if (other === undefined) owners.set(id, `${item.name} (${file})`)
      if (other === undefined || clusterOfHost(state, id) !== null) return []
      const text = `cluster ${other} wants the host ${hostNameOf(state, id)} too: give each cluster its own hosts, by names or labels`
      return [{ file, line: null, text }]
    }),
  )
}

/** Returns everything that keeps a rollout of specs from being approved. */
export const findPlanErrors = (state: FleetState, rollout: Rollout): Errors => {
  const [expected, { length }] = [applyParamsOf(rollout).specs, rollout.items]
  const general =
    length < expected
      ? `only ${String(length)} of its ${String(expected)} specs were planned: plan the folder again`
      : canaryErrorOf(rollout)
  return [
    ...rollout.items
      .map(specParamsOf)
      .flatMap(({ file, errors }) => errors.map((error) => ({ file, ...error }))),
    ...findSharedHosts(state, rollout),
    ...(general === null ? [] : [{ file: null, line: null, text: general }]),
  ]
}
