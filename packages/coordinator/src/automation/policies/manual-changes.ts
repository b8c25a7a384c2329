import type { Action, Plan, ReportedFacts } from '@drover/protocol'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

const hasManualChanges = ({ drift, k3s }: ReportedFacts): boolean =>
  [drift.binary, drift.files, drift.datastore, k3s?.disabled].some((change) => change !== undefined)

const bringsBackNode = ({ kind, params }: Action): boolean =>
  kind === 'k3s.start' && (params.restartFor === 'NodeMissing' || params.restartFor === 'MemberRemoved')

const REPAIRING_STEPS: readonly Action['kind'][] = ['binary.install', 'k3s.config', 'k3s.start']

/**
 * Returns why a standing approval doesn't cover a plan that would undo what someone did on a host by hand, or
 * null. They may have done it on purpose, and may still be at work.
 */
export const findUndoneManualChange = ({ hosts }: FleetState, { cluster, phases }: Plan): string | null => {
  for (const { action } of phases.flatMap(({ lines }) => lines)) {
    const host = hosts.get(action.host)
    if (
      host?.facts &&
      REPAIRING_STEPS.includes(action.kind) &&
      (bringsBackNode(action) || hasManualChanges(host.facts.value.facts))
    )
      return `that would undo a change made by hand to ${host.name}: review it with drover apply ${cluster}`
  }
  return null
}
