import { type ReportedFacts, STEPS } from '@drover/protocol'
import type { ScriptedHost } from './scripted-host-types.ts'

/** Builds a scripted host's report of its last OS update, which always installs the same two packages. */
export const scriptedOsUpdatesOf = ({ facts, ledger }: ScriptedHost): ReportedFacts['osUpdates'] => {
  const { request: served, ...rest } = facts.osUpdates
  const order = ledger.findLast(({ request }) => request === served)
  if (order === undefined) return rest
  const { request, install } = STEPS['packages.upgrade'].params.parse(order.params)
  return { last: { request, install, at: order.createdAt, count: 2, packages: ['curl', 'libc6'] } }
}
