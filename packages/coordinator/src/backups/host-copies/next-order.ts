import { type Action, createMessage, type HostId, MINUTE_MS, type Time } from '@drover/protocol'
import {
  type BackupManifest,
  backupPathOf,
  backupSeriesOf,
  backupTimeOf,
  COORDINATOR_SERIES,
} from '@drover/protocol/backups'
import { type CopyChange, planCopyChange, replacesCopy } from '../../core/backups/copy-retention.ts'
import { type CopyStanding, mayDeleteCopy } from '../../core/backups/deletion-rule.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import type { LocalArchive } from '../archives/local-archives.ts'
import { hostLocationKey, isOffSite } from '../../fleet/state/backup-location.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import {
  type CopyHolder,
  type HeldCopy,
  isBackingOff,
  type ProblemScope,
  standingOf,
  hostCopyStateOf,
} from '../catalog/host-copy-state.ts'
import { dueChallenges } from './challenges.ts'
import type { OwnRelease } from './own-release.ts'
import { hasWrongDate } from '../catalog/cluster-backups.ts'

/** What one pass over the hosts decides from. */
export type CopyPass = {
  readonly state: FleetState
  readonly now: Time
  readonly installation: string
  readonly budgetBytes: number | null
  /** The backups on the coordinator's disk, by path. */
  readonly local: ReadonlyMap<string, LocalArchive>
  /** The local backups that are worth copying, by series. */
  readonly copyable: ReadonlyMap<string, readonly LocalArchive[]>
  /** The series that each host is chosen for. */
  readonly duties: ReadonlyMap<HostId, readonly string[]>
  /** The series of the clusters that were deleted long ago. */
  readonly expired: ReadonlySet<string>
  readonly release: OwnRelease | null
  readonly mayDelete: boolean
  readonly isDeleted: (copy: BackupManifest) => boolean
}

export type Target = { readonly host: HostId; readonly holder: CopyHolder }

/** An order to send, and what its failure is recorded under. */
export type CopyWork = { readonly action: Action; readonly scope: ProblemScope }

const COPY_REASON = createMessage('why.copies')

/** A server with a wrong clock can date a snapshot later than the coordinator received it. */
const credibleTimeOf = (manifest: BackupManifest): Time =>
  Math.min(backupTimeOf(manifest), manifest.createdAt)

const heldBySeries = ({ copies }: CopyHolder): ReadonlyMap<string, readonly HeldCopy[]> =>
  Map.groupBy(copies.values(), ({ manifest }) => backupSeriesOf(manifest))

const isListOutdated = ({ state }: CopyPass, { host, holder }: Target): boolean => {
  const facts = state.hosts.get(host)?.facts ?? null
  const isNewer = facts !== null && facts.seenAt > (holder.listedAt ?? 0)
  return holder.unread.length > 0 || (isNewer && facts.value.facts.backupCopies !== holder.fingerprint)
}

const nextRead = (pass: CopyPass, target: Target): CopyWork | null => {
  const { host, holder } = target
  if (isBackingOff(holder, ['read'], pass.now) || holder.answers.length > 0) return null
  if (holder.listedAt !== null && pass.now < holder.nextListAt) return null
  const challenges = dueChallenges(holder, pass)
  if (holder.listedAt !== null && challenges.length === 0 && !isListOutdated(pass, target)) return null
  const params = { installation: pass.installation, manifests: holder.unread, challenges }
  return { action: makeAction(['copies.read', host], params, COPY_REASON), scope: 'read' }
}

const storeAction = (pass: CopyPass, host: HostId, change: CopyChange): Action => {
  const { installation, budgetBytes, mayDelete } = pass
  const own = pass.local.get(change.add ?? '')
  const add =
    own === undefined
      ? null
      : {
          path: backupPathOf(own.manifest),
          bytes: own.manifest.bytes,
          sha256: own.manifest.sha256,
          manifest: own.text,
        }
  const [drop, spare] = mayDelete ? [change.drop, change.spare] : [[], []]
  return makeAction(['copies.store', host], { installation, budgetBytes, add, drop, spare }, COPY_REASON)
}

const changeOf = (pass: CopyPass, holder: CopyHolder, series: string): CopyChange => {
  const dated = ({ manifest }: { readonly manifest: BackupManifest }) => ({
    path: backupPathOf(manifest),
    at: credibleTimeOf(manifest),
    // An archive that was encrypted again has a later `createdAt`, which may hide a wrong date.
    isMisdated:
      manifest.cluster !== null && hasWrongDate(pass.state, manifest.cluster.snapshot, manifest.createdAt),
  })
  const available = pass.copyable.get(series) ?? []
  // Like a damaged copy, an obsolete copy doesn't occupy a slot that another backup could use.
  const isObsolete = ({ manifest }: HeldCopy): boolean =>
    pass.isDeleted(manifest) || available.some((own) => replacesCopy(own.manifest, manifest))
  return planCopyChange({
    now: pass.now,
    available: available.map(dated),
    held: (heldBySeries(holder).get(series) ?? []).map((copy) => ({
      ...dated(copy),
      standing: isObsolete(copy) ? 'damaged' : standingOf(holder, copy, pass.now),
    })),
  })
}

/** The series with the fewest copies goes first, so that frequent backups of one can't starve another. */
const nextAddition = (pass: CopyPass, { host, holder }: Target): CopyWork | null => {
  const held = heldBySeries(holder)
  const [next] = (pass.duties.get(host) ?? [])
    .filter((series) => !isBackingOff(holder, ['policy', 'proof', `series/${series}`], pass.now))
    .map((series) => ({ series, change: changeOf(pass, holder, series) }))
    .filter(({ change }) => change.add !== null)
    .toSorted((a, b) => (held.get(a.series)?.length ?? 0) - (held.get(b.series)?.length ?? 0))
  return next === undefined
    ? null
    : { action: storeAction(pass, host, next.change), scope: `series/${next.series}` }
}

/**
 * Whether every holder of a series has a backup at least as new as these copies. If the series has no
 * holders, a backup target must have such a backup instead. Always false for a cluster that this coordinator
 * doesn't know, so its copies are kept.
 */
const isSafeElsewhere = ({ state }: CopyPass, series: string, copies: readonly HeldCopy[]): boolean => {
  const holders = hostCopyStateOf(state).placements?.get(series)?.holders
  if (holders === undefined) return false
  const intact = copies.filter(({ isDamaged }) => !isDamaged)
  const newest = Math.max(0, ...intact.map(({ manifest }) => credibleTimeOf(manifest)))
  // A location lists only the copies that are proved.
  const asNewIn = (key: string): readonly CopyStanding[] =>
    [...(state.backupLocations.get(key)?.copies.values() ?? [])]
      .filter(({ manifest }) => backupSeriesOf(manifest) === series && credibleTimeOf(manifest) >= newest)
      .map(() => 'proved')
  const targets = [...state.backupLocations].filter(([, location]) => isOffSite(location))
  return mayDeleteCopy(
    holders.length > 0
      ? holders.map((host) => asNewIn(hostLocationKey(host)))
      : [targets.flatMap(([key]) => asNewIn(key))],
  )
}

/**
 * Returns the paths of a host's obsolete copies: copies of deleted snapshots, and copies of backups that have
 * since been re-encrypted. A copy is returned only once the host has a replacement, or needs none.
 */
const obsoleteCopies = (pass: CopyPass, holder: CopyHolder, series: string): readonly string[] => {
  const copies = heldBySeries(holder).get(series) ?? []
  const live = copies.filter(({ manifest }) => !pass.isDeleted(manifest))
  const isReplacedBy = (others: readonly HeldCopy[]): boolean =>
    mayDeleteCopy([others.map((copy) => standingOf(holder, copy, pass.now))])
  const isCovered = isReplacedBy(live) || hostCopyStateOf(pass.state).placements?.has(series) === false
  return copies
    .map(({ manifest }) => manifest)
    .filter((copy) =>
      pass.isDeleted(copy)
        ? isCovered
        : isReplacedBy(live.filter(({ manifest }) => replacesCopy(manifest, copy))),
    )
    .map(backupPathOf)
}

const nextDeletion = (pass: CopyPass, { host, holder }: Target): CopyWork | null => {
  if (!pass.mayDelete || isBackingOff(holder, ['policy', 'drop'], pass.now)) return null
  const drop = [...heldBySeries(holder)].flatMap(([series, copies]) => {
    if (pass.duties.get(host)?.includes(series) === true) {
      const change = changeOf(pass, holder, series)
      return change.add === null
        ? [...new Set([...change.drop, ...obsoleteCopies(pass, holder, series)])]
        : []
    }
    const isOver = pass.expired.has(series) || isSafeElsewhere(pass, series, copies)
    return isOver
      ? copies.map(({ manifest }) => backupPathOf(manifest))
      : obsoleteCopies(pass, holder, series)
  })
  return drop.length === 0
    ? null
    : { action: storeAction(pass, host, { add: null, drop, spare: [] }), scope: 'drop' }
}

/**
 * Returns the files of the Drover release that a host should store. An empty list removes the host's release,
 * and null leaves it unchanged.
 */
const wantedRelease = (pass: CopyPass, { host, holder }: Target): OwnRelease['files'] | null => {
  const isChosen = pass.duties.get(host)?.includes(COORDINATOR_SERIES) === true
  if (heldBySeries(holder).has(COORDINATOR_SERIES))
    return isChosen && pass.release !== null && pass.release.id !== holder.release ? pass.release.files : null
  return !isChosen && pass.mayDelete && holder.release !== null ? [] : null
}

/** A host usually joins a cluster right after its enrolment, and then needs its line and CPU for k3s. */
const isAboutToJoin = ({ state, now }: CopyPass, { host }: Target): boolean =>
  clusterOfHost(state, host) === null && now - (state.hosts.get(host)?.enrolledAt ?? 0) < 2 * MINUTE_MS

const nextRelease = (pass: CopyPass, target: Target): CopyWork | null => {
  const files = wantedRelease(pass, target)
  if (files === null || isAboutToJoin(pass, target)) return null
  if (isBackingOff(target.holder, ['policy', 'release'], pass.now)) return null
  const params = { installation: pass.installation, budgetBytes: pass.budgetBytes, files }
  return { action: makeAction(['release.store', target.host], params, COPY_REASON), scope: 'release' }
}

/** Returns the most urgent order for a host. Nothing is changed on it until it has listed its copies. */
export const nextCopyWork = (pass: CopyPass, target: Target): CopyWork | null => {
  const read = nextRead(pass, target)
  if (read !== null || target.holder.listedAt === null) return read
  return nextAddition(pass, target) ?? nextDeletion(pass, target) ?? nextRelease(pass, target)
}
