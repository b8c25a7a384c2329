import { createMessage, type Finding } from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import { type FleetState, isHostOnline, memberHostsOf } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/**
 * Reports an error that a running k3s keeps logging. It is information, because many such errors are
 * harmless.
 */
export const findRepeatedErrors = (state: FleetState, { resolved }: ClusterRow): Finding[] => {
  const affected = memberHostsOf(state, resolved.roles).filter(
    (host) => host.facts?.value.facts.health?.k3s?.reason === 'RepeatedError' && isHostOnline(state, host),
  )
  const [first] = affected
  if (first === undefined) return []
  const error = first.facts?.value.facts.health?.k3s?.evidence ?? ''
  const others =
    affected.length === 1
      ? ''
      : ` (and errors on ${formatNameList(affected.slice(1).map(({ name }) => name))})`
  const args = { host: first.name, others, error }
  return [
    { level: 'note', said: createMessage('finding.repeated-error', args), on: affected.map(({ id }) => id) },
  ]
}
