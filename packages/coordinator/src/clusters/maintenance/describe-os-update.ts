import { createMessage, type Message, type RequestOfKind } from '@drover/protocol'
import { formatNameList, formatPackageList } from '@drover/protocol/summary'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/**
 * Returns the events for a finished OS update: what each host installed, and the hosts that the window
 * missed.
 */
export const describeOsUpdateOutcome = (
  state: FleetState,
  cluster: string,
  { id, params }: RequestOfKind<'os-update'>,
): readonly Message[] => {
  const hosts = params.hosts
    .flatMap((host) => state.hosts.get(host) ?? [])
    .map(({ name, facts }) => ({ name, last: facts?.value.facts.osUpdates.last }))
  const missed = hosts.filter(({ last }) => last?.request !== id).map(({ name }) => name)
  const installed = hosts.flatMap(({ name: host, last }) => {
    if (last?.request !== id) return []
    const { count } = last
    return count === 0
      ? createMessage('os-updates.none', { host })
      : createMessage('os-updates.installed', { host, count, packages: formatPackageList(last) })
  })
  return missed.length === 0
    ? installed
    : [...installed, createMessage('os-updates.window-closed', { cluster, hosts: formatNameList(missed) })]
}
