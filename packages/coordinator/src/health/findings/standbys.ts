import { createMessage, type Finding, type Message } from '@drover/protocol'
import type { KnownCoordinator } from '../../fleet/state/coordinators.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Longer than a restart of the service takes. */
const MISSING_AFTER_MS = 15_000

const problemOf = (standby: KnownCoordinator, active: KnownCoordinator): Message | null => {
  const { id, state, ageMs, urls, version, problem } = standby
  const args = { id, url: urls[0] ?? '' }
  if (state === 'offline')
    return ageMs > MISSING_AFTER_MS ? createMessage('finding.standby-offline', args) : null
  if (problem !== null) return createMessage('finding.standby-behind', { url: args.url, reason: problem })
  const isOlder = version.localeCompare(active.version, 'en', { numeric: true }) < 0
  return isOlder ? createMessage('finding.standby-older', { url: args.url, version }) : null
}

/** Reports the other coordinators that couldn't take over properly. */
export const findStandbyProblems = ({ coordinators }: FleetState): Finding[] => {
  const [active, ...others] = coordinators.values()
  return others
    .flatMap((standby) => (active && problemOf(standby, active)) ?? [])
    .map((said) => ({ level: 'asks', said, on: [] }))
}
