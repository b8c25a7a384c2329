import { createMessage, formatMessage, type HostId, type Message } from '@drover/protocol'
import { COORDINATOR_SERIES } from '@drover/protocol/backups'
import { type BackupLocation, hostLocationKey } from '../../fleet/state/archives.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { type CopyHolder, type ProblemScope, standingOf } from '../../fleet/state/host-copies.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { CopyPass } from './next-order.ts'
import { type CopyOrderDeps, readCopyFromHost } from './read-copy.ts'
import { isReachable } from './update-placement.ts'

export const unreachableMessage = (state: FleetState, host: HostId): Message | null =>
  isReachable(state, host) ? null : createMessage('copies.unreachable', { host: hostNameOf(state, host) })

/** A failure to store what the host is no longer chosen for isn't reported. */
const errorOf = ({ state, duties }: CopyPass, host: HostId, { problems }: CopyHolder): string | null => {
  const series = duties.get(host) ?? []
  const scopes: readonly ProblemScope[] = [
    'proof',
    'read',
    'policy',
    ...series.map((one) => `series/${one}` as const),
    ...(series.includes(COORDINATOR_SERIES) ? ['release' as const] : []),
    'drop',
  ]
  const [problem] = scopes.flatMap((scope) => problems.get(scope) ?? [])
  const message = unreachableMessage(state, host) ?? problem?.message
  return message === undefined ? null : formatMessage(message)
}

const locationOf = (
  context: CopyOrderDeps,
  pass: CopyPass,
  {
    host,
    holder,
    isLocal,
  }: { readonly host: HostId; readonly holder: CopyHolder; readonly isLocal: boolean },
): BackupLocation => {
  const { state, local, now } = pass
  const counted = (isReachable(state, host) && holder.listedAt !== null ? [...holder.copies] : [])
    .filter(([, copy]) => standingOf(holder, copy, now) === 'good')
    // A recovered coordinator may run on a holder. A second file on its own machine is no second location.
    .filter(([path]) => !isLocal || !local.has(path))
  return {
    kind: 'host',
    host,
    name: hostNameOf(state, host),
    copies: new Map(counted.map(([, { manifest, text }]) => [manifest.id, { manifest, text }])),
    checkedAt: holder.listedAt,
    error: errorOf(pass, host, holder),
    read: (backup, signal) => readCopyFromHost(context, { host, backup }, signal),
  }
}

/** Lists each host that has copies, or should have some, in `state.backupLocations`. */
export const publishLocations = (
  context: CopyOrderDeps,
  pass: CopyPass,
  local: ReadonlySet<HostId>,
): void => {
  const { backupLocations, hostCopies } = context.state
  for (const [key, { kind }] of backupLocations) if (kind === 'host') backupLocations.delete(key)
  for (const [host, holder] of hostCopies.holders) {
    const isUsed = pass.duties.get(host)?.some((series) => pass.copyable.has(series)) === true
    if (isUsed || holder.copies.size > 0)
      backupLocations.set(
        hostLocationKey(host),
        locationOf(context, pass, { host, holder, isLocal: local.has(host) }),
      )
  }
}
