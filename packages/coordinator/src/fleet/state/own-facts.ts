import type { HostId, HostView } from '@drover/protocol'
import type { FleetState } from './fleet-state.ts'
import { plannerFactsOf } from './planner-view.ts'

/** Returns a lookup of what each host last reported, for decisions that need no view of a whole cluster. */
export const ownFactsIn =
  ({ hosts }: FleetState) =>
  (id: HostId): HostView['own'] | undefined => {
    const host = hosts.get(id)
    return host && plannerFactsOf(host).own
  }
