import { type Finding, createMessage, type RequestParams } from '@drover/protocol'
import { formatUtcMinute } from '@drover/protocol/summary'
import type { Context } from '../../fleet/context.ts'
import { finding } from '../../core/planner/finding.ts'
import type { EarlierClusterBackup } from '../../store/backups/backups.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { ChosenSnapshot, SkippedSnapshot } from '../../backups/snapshots/choose-snapshot.ts'
import { hasNoServerOnline, suggestRestoreHost } from '../../backups/snapshots/restore-candidates.ts'
import type { OntoInput } from '../../core/planner/restore/resolve-onto.ts'
import { ageWhenShown } from '../../core/planner/ages.ts'

type Deps = Pick<Context, 'state' | 'now'>

/** The operator's options for a restore. `snapshot` is null for `--latest`. */
export type RestoreOptions = {
  readonly snapshot: string | null
  /** The backup that `snapshot` names, if it belongs to an earlier cluster with this name. */
  readonly earlier?: EarlierClusterBackup | undefined
  readonly without?: readonly string[]
  /** A free host or one of the cluster's agents, which replaces all of its servers. */
  readonly onto?: string | undefined
  /** Also roll k3s back to the version that took the snapshot. */
  readonly withK3s?: boolean
  /** With `onto`: the recovery that the restore is a part of, the hosts that join, and its findings. */
  readonly recovery?: Pick<RequestParams<'recover'>, 'hosts' | 'reinstalled'> &
    Pick<OntoInput, 'others'> & { readonly notes: readonly Finding[] }
}

/**
 * Builds the `drover restore` command that uses a skipped snapshot with the operator's other options
 * unchanged.
 */
const commandFor = ({ snapshot }: SkippedSnapshot, { without = [], onto, withK3s }: RestoreOptions): string =>
  [
    `drover restore ${snapshot.cluster} --snapshot ${snapshot.name}`,
    ...(onto === undefined ? [] : ['--onto', onto]),
    ...(withK3s === true ? ['--with-k3s'] : []),
    ...(without.length === 0 ? [] : ['--without', ...without]),
  ].join(' ')

const skippedSnapshotFinding = (
  { state }: Deps,
  skipped: SkippedSnapshot,
  options: RestoreOptions,
): Finding => {
  const { snapshot, flaw } = skipped
  const args = { snapshot: snapshot.name, taken: `${formatUtcMinute(snapshot.at)} UTC`, reason: flaw.reason }
  if (flaw.kind === 'refused') return finding('asks', createMessage('finding.restore-newer-unusable', args))
  if (flaw.kind !== 'unavailable')
    return finding(
      'asks',
      createMessage('finding.restore-newer', { ...args, command: commandFor(skipped, options) }),
    )
  const server = hostNameOf(state, flaw.host)
  const without = (options.without ?? []).filter((name) => name !== server)
  const command = commandFor(skipped, { ...options, without, onto: undefined })
  return finding('asks', createMessage('finding.restore-newer-away', { ...args, server, command }))
}

/** Warns of the targets and connected hosts whose contents aren't known yet. */
const findUnlistedLocations = ({ state }: Deps): readonly Finding[] =>
  [...state.backupLocations.values()]
    .filter(
      (one) => one.checkedAt === null && (one.kind !== 'host' || state.live.get(one.host)?.online === true),
    )
    .map(({ name }) => finding('asks', createMessage('finding.restore-unlisted', { location: name })))

/**
 * Returns a restore plan's findings about its snapshot: its age, why it was chosen, and each newer one that
 * was skipped.
 */
export const restoreFindings = (
  context: Deps,
  chosen: ChosenSnapshot,
  options: RestoreOptions,
): readonly Finding[] => {
  const { snapshot, flaw, passedOver } = chosen
  const args = { snapshot: snapshot.name, taken: `${formatUtcMinute(snapshot.at)} UTC` }
  return [
    flaw?.kind === 'misdated'
      ? finding('asks', createMessage('finding.restore-age-unknown', args))
      : finding('note', createMessage('finding.restore-age', { ...args, age: ageWhenShown(snapshot.at) })),
    ...(flaw?.kind === 'undone' && options.snapshot === null
      ? [finding('asks', createMessage('finding.restore-undone', { ...args, reason: flaw.reason }))]
      : []),
    ...(options.earlier === undefined
      ? []
      : [finding('asks', createMessage('finding.restore-earlier-cluster', args))]),
    ...(options.snapshot === null
      ? [finding('note', createMessage('finding.restore-latest')), ...findUnlistedLocations(context)]
      : []),
    finding('note', createMessage('finding.restore-stale-nodes')),
    ...passedOver.map((skipped) => skippedSnapshotFinding(context, skipped, options)),
  ]
}

/** If no server is connected, returns a finding with the command that restores the cluster onto another host. */
export const findLostServers = (
  { state }: Deps,
  cluster: ClusterRow,
  { snapshot }: RestoreOptions,
): readonly Finding[] => {
  if (!hasNoServerOnline(state, cluster)) return []
  const args = { cluster: cluster.name, server: hostNameOf(state, cluster.resolved.seed) }
  const onto = suggestRestoreHost(state, cluster)
  if (onto === null) return [finding('asks', createMessage('finding.restore-no-host', args))]
  const command =
    snapshot === null
      ? `drover restore ${cluster.name} --latest --onto ${onto}`
      : `drover restore ${cluster.name} --snapshot ${snapshot} --onto ${onto}`
  return [finding('asks', createMessage('finding.restore-no-server', { ...args, command }))]
}
