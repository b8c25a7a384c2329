import {
  type ClusterSpec,
  createMessage,
  type Finding,
  type HostId,
  type ResolvedConfig,
} from '@drover/protocol'
import { formatNameList, formatUtcDate, pluralize } from '@drover/protocol/summary'
import { BACKUP_NOUNS, countExpiringBackups } from '../../backups/retention/expiring-backups.ts'
import { GRACE_DAYS, GRACE_MS } from '../../core/backups/grace-period.ts'
import { BACKUP_KINDS, mayDisplaceBackups } from '../../core/volumes/spec-changes.ts'
import { volumeLossOfHost } from '../../backups/loss/volume-data.ts'
import { OTHER_STORAGE } from '../../core/loss/cost-of-loss.ts'
import { describeVolumeLosses } from '../../core/loss/describe-loss.ts'
import { retiringHostsOf } from '../../core/planner/cluster-state/retiring-hosts.ts'
import { finding } from '../../core/planner/finding.ts'
import { describeOtherFiles } from '../../core/volumes/databases.ts'
import { claimRuleOf, exclusionOf, whyNotCovered } from '../../core/volumes/policy.ts'
import type { Context } from '../../fleet/context.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { type VolumeStatus, volumeStatusesOf } from '../../backups/volumes/volume-status.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isRecoveringVolumes } from '../../backups/volumes/volume-copies.ts'
import { volumesOf, volumeStatesOf } from '../../backups/volumes/volume-state.ts'
import { namesOf } from '../../core/planner/cluster-state/names.ts'
import { memberIdsIn } from '../../fleet/state/queries.ts'
import type { VolumeLoss } from '@drover/protocol/backups'

const MAX_LISTED = 20
const MAX_DELETED = 200

const hasRepository = (state: Context['state'], { uid }: ClusterRow): boolean =>
  (volumeStatesOf(state).get(uid)?.repository ?? null) !== null

export const noteVolumesOfRestore = (
  { state }: Pick<Context, 'state'>,
  cluster: ClusterRow,
): readonly Finding[] =>
  hasRepository(state, cluster)
    ? [finding('note', createMessage('finding.volumes-not-in-snapshot', { cluster: cluster.name }))]
    : []

/** Gives the age of the newest backup of each volume that a plan gives up with its host. */
export const noteBackupAges = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  cluster: ClusterRow | undefined,
  resolved: ResolvedConfig,
): readonly Finding[] => {
  if (cluster === undefined || !hasRepository(state, cluster)) return []
  const isKnown = !isRecoveringVolumes(state, cluster, now())
  const { leaving = [], discardedClaims = [] } = resolved
  const retiring = retiringHostsOf(resolved)
  return leaving.flatMap((id) => {
    const volumes = volumeLossOfHost({ state, now: now() }, cluster, id).filter(
      ({ name }) => !retiring.includes(id) || discardedClaims.includes(name),
    )
    const args = {
      cluster: cluster.name,
      host: hostNameOf(state, id),
      ages: isKnown
        ? describeVolumeLosses(volumes, 'when-shown', MAX_LISTED)
        : 'they are still being fetched',
    }
    return isKnown && volumes.length === 0
      ? []
      : [finding('note', createMessage('finding.volume-backup-ages', args), [id])]
  })
}

/** Returns the volumes that go with a cluster, those without a backup first. `spared` hosts aren't wiped. */
export const volumesDeletedWith = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  cluster: ClusterRow,
  spared: readonly HostId[],
): readonly VolumeLoss[] =>
  ([...memberIdsIn(cluster.resolved.roles).filter((id) => !spared.includes(id)), OTHER_STORAGE] as const)
    .flatMap((host) => volumeLossOfHost({ state, now: now() }, cluster, host))
    .toSorted((a, b) => (a.restoresTo ?? 0) - (b.restoresTo ?? 0))

export const warnOfDeletedVolumes = (
  context: Pick<Context, 'state' | 'now'>,
  cluster: ClusterRow,
  spared: readonly HostId[],
): readonly Finding[] => {
  const { state } = context
  const lost = volumesDeletedWith(context, cluster, spared)
  const args = { cluster: cluster.name, volumes: describeVolumeLosses(lost, 'when-shown', MAX_DELETED) }
  const why = volumesOf(state, cluster).read?.error ?? null
  const unread = { cluster: cluster.name, what: 'the volumes', why: why ?? '' }
  return [
    ...(lost.length === 0 ? [] : [finding('asks', createMessage('finding.volumes-destroyed', args))]),
    ...(why === null ? [] : [finding('note', createMessage('finding.not-inspected', unread))]),
  ]
}

/** Names the claims that are backed up now, and no longer would be with another spec. */
export const noteEndingBackups = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  cluster: ClusterRow | undefined,
  spec: ClusterSpec,
): readonly Finding[] => {
  const reasonOf = ({ claim, mode }: VolumeStatus): string | null =>
    claim === undefined || mode === null ? null : (exclusionOf(spec, claim) ?? whyNotCovered(spec, claim))
  const statuses = cluster === undefined ? [] : volumeStatusesOf(state, cluster, now())
  return [...Map.groupBy(statuses, reasonOf)].flatMap(([reason, own]) => {
    const claims = formatNameList(namesOf(own), MAX_LISTED)
    return reason === null
      ? []
      : [finding('note', createMessage('finding.volume-backups-end', { claims, reason }))]
  })
}

/** Says what the claims that another spec would back up as dumps no longer have in their backups. */
export const noteNewDumps = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  cluster: ClusterRow | undefined,
  spec: ClusterSpec,
): readonly Finding[] => {
  if (cluster === undefined) return []
  const dumped = volumeStatusesOf(state, cluster, now()).filter(
    ({ claim, mode }) =>
      claim !== undefined &&
      mode !== 'dump' &&
      claimRuleOf(spec, claim.template)?.mode === 'dump' &&
      exclusionOf(spec, claim) === null,
  )
  const warnings = dumped.flatMap(({ name: claim, backups: [newest] }) => {
    const files = describeOtherFiles(newest?.otherFiles)
    return files === null
      ? []
      : createMessage('finding.volume-dump-omits', { cluster: cluster.name, claim, files })
  })
  const claims = formatNameList(namesOf(dumped), MAX_LISTED)
  return [
    ...(dumped.length === 0
      ? []
      : [finding('note', createMessage('finding.volume-dump-begins', { claims }))]),
    ...warnings.map((message) => finding('asks', message)),
  ]
}

/** Says how many existing backups another spec wouldn't keep, and when they would go. */
export const noteExpiringBackups = (
  context: Pick<Context, 'state' | 'now'>,
  cluster: ClusterRow | undefined,
  spec: ClusterSpec,
): readonly Finding[] =>
  (cluster === undefined ? [] : findExpiringBackups(context, cluster, spec)).map(({ count, noun }) => {
    const day = formatUtcDate(context.now() + GRACE_MS)
    const args = { count: pluralize(count, noun), days: GRACE_DAYS, day }
    return finding('asks', createMessage('finding.backups-would-expire', args))
  })

export const findExpiringBackups = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  cluster: ClusterRow,
  spec: ClusterSpec,
): readonly { readonly count: number; readonly noun: string }[] =>
  BACKUP_KINDS.filter((kind) => mayDisplaceBackups(kind, cluster.spec, spec))
    .map((kind) => ({
      count: countExpiringBackups(state, cluster, { kind, spec, now: now() }),
      noun: BACKUP_NOUNS[kind],
    }))
    .filter(({ count }) => count > 0)
