import type { Snapshot } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import {
  filterRemoteBackups,
  hasLocalBackup,
  listRemoteBackups,
  type RemoteBackup,
  requestFetch,
} from './remote-backups.ts'
import type { RestoreCandidate, SnapshotFlaw } from './restore-candidates.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now'>

/** `name` is null for `--latest`, which would otherwise restore `chosen`. */
type Choice = {
  readonly cluster: ClusterRow
  readonly candidates: readonly RestoreCandidate[]
  readonly name: string | null
  readonly chosen: RestoreCandidate | null
}

const lacksFile = (flaw: SnapshotFlaw | null): boolean =>
  flaw?.kind === 'unavailable' || (flaw?.kind === 'refused' && flaw.code === 'copy.damaged')

/** A misdated snapshot is older than any other. */
const timeOf = (chosen: RestoreCandidate | null): number =>
  chosen === null || chosen.flaw?.kind === 'misdated' ? -1 : chosen.snapshot.at

/** Throws `copy.fetching` and starts the fetch, if a restore needs a backup that only a target or host has. */
export const requireFetched = async (
  context: Deps,
  { cluster, candidates, name, chosen }: Choice,
): Promise<void> => {
  const present = candidates.filter(({ flaw }) => !lacksFile(flaw)).map(({ snapshot }) => snapshot)
  // The servers of an etcd cluster take one scheduled snapshot minutes apart, under one name.
  const isPresent = (snapshot: Snapshot): boolean =>
    present.some((one) => one.name === snapshot.name && (one.at >= snapshot.at || one.datastore === 'etcd'))
  const remote = (await listRemoteBackups(context)).filter(
    ({ uid, snapshot }) => uid === cluster.uid && !isPresent(snapshot),
  )
  const isNeeded = ({ snapshot, isMisdated }: RemoteBackup): boolean => {
    if (name !== null) return snapshot.name === name
    return isMisdated ? chosen === null : snapshot.at > timeOf(chosen)
  }
  const needed = remote.toSorted((a, b) => Number(a.isMisdated) - Number(b.isMisdated)).find(isNeeded)
  if (needed !== undefined) throw requestFetch(context, needed)
}

/** Returns the backups newer than the chosen snapshot that are known, but of which no copy can be read now. */
export const listUnreadableBackups = async (
  context: Deps,
  { cluster, candidates, chosen }: Omit<Choice, 'name'>,
): Promise<readonly (RestoreCandidate & { readonly flaw: SnapshotFlaw })[]> => {
  const { state } = context
  const onHosts = [...state.hostCopies.holders.values()].flatMap(({ copies }) =>
    [...copies.values()].map(({ manifest }) => manifest),
  )
  const known = [
    ...(await filterRemoteBackups(context, onHosts))
      .filter(({ isMisdated }) => !isMisdated)
      .map((one) => ({ ...one, reason: 'is only on a host that is unreachable or has a damaged copy' })),
    ...[...state.backupFetches.values()]
      .filter(
        ({ uid, snapshot, progress }) => progress.state === 'failed' && !hasLocalBackup(state, uid, snapshot),
      )
      .map((one) => ({ ...one, reason: "couldn't be fetched from any target or host" })),
  ]
  const listed = new Set(candidates.map(({ snapshot }) => snapshot.name))
  const newer = known.filter(
    ({ uid, snapshot }) => uid === cluster.uid && snapshot.at > timeOf(chosen) && !listed.has(snapshot.name),
  )
  return [...new Map(newer.map((one) => [one.snapshot.name, one])).values()].map(({ snapshot, reason }) => ({
    snapshot: { ...snapshot, opens: true },
    fetch: null,
    seed: cluster.resolved.seed,
    flaw: { kind: 'refused', code: 'copy.damaged', reason },
  }))
}
