import { DroverError, type Finding, type HostId, say, type Snapshot } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import type { HeldSnapshot } from '../core/copies/choose-copies.ts'
import { finding } from '../core/planner/findings/finding.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { RequestRow } from '../store/requests.ts'
import { backupOf } from '../world/backups.ts'
import { snapshotsOn } from '../world/told-snapshots.ts'
import { hostByName } from '../world/world.ts'
import { requireQuiet } from './await-orders.ts'
import { chooseSnapshot } from './choose-snapshot.ts'
import { withTokenOf } from './cluster-tokens.ts'
import type { StoredForecast } from './make-forecast.ts'
import { moveOnto } from './move-onto.ts'
import { type Asked, predictRequest } from './predict-request.ts'
import { restoreFindings, type RestoreOptions } from './restore-findings.ts'
import { withK3sOf } from './with-k3s-of.ts'
import { newRequest, refuseActive } from './requests.ts'

/** Stores a request for a snapshot. The next round serves it, without approval. */
export const askSnapshot = (context: Context, cluster: ClusterRow, by: string): Promise<RequestRow> =>
  context.turn(async () => {
    const row = newRequest('snapshot', cluster, { params: { failed: [] }, by, now: context.now() })
    await commit(context, { requests: [row] })
    context.log.info({ cluster: cluster.name, reason: by }, 'snapshot requested')
    context.wake(cluster.name)
    return row
  })

/** Stores a request to delete a snapshot and creates the plan that must be approved to execute it. */
export const askSnapshotDeletion = async (
  context: Context,
  cluster: ClusterRow,
  about: { readonly snapshot: string; readonly by: string },
): Promise<StoredForecast> => {
  await requireQuiet(context, cluster.name)
  return context.turn(() => {
    refuseActive(context, cluster)
    // On etcd, every server takes each scheduled snapshot, so several may have this name.
    const [found, ...others] = held(context, cluster).filter(
      ({ snapshot }) => snapshot.name === about.snapshot,
    )
    if (found === undefined)
      throw new DroverError('snapshot.unknown', `cluster ${cluster.name} has no snapshot ${about.snapshot}`)
    const params = { snapshot: about.snapshot, ...(others.length === 0 ? { host: found.host } : {}) }
    return predictRequest(context, cluster, { kind: 'delete-snapshot', params, by: about.by })
  })
}

/**
 * The options of a restore and who requests it. `snapshot` is null for the newest good one, and `without`
 * names permanently lost servers.
 */
export type RestoreAsked = RestoreOptions & { readonly by: string }

/** Stores a request to restore a snapshot and creates its plan, as the next incarnation of the cluster. */
export const askRestore = async (
  context: Context,
  cluster: ClusterRow,
  about: RestoreAsked,
): Promise<StoredForecast> => {
  await requireQuiet(context, cluster.name)
  refuseActive(context, cluster)
  // Outside the global lock, because `--onto` and `--with-k3s` may download the checksums of a release.
  const { target, asked } = await (about.onto === undefined
    ? restoreInPlace(context, cluster, about)
    : restoreOnto(context, cluster, { ...about, onto: about.onto }))
  return context.turn(() => {
    refuseActive(context, cluster)
    requireBackup(context, asked.params.fetch)
    return predictRequest(context, target, asked)
  })
}

/** Throws snapshot.unknown if a backup was removed during planning. A stored request protects it. */
const requireBackup = ({ world }: Context, backup: Snapshot | undefined): void => {
  const all = [...world.copies.values(), ...world.earlierCopies.values()]
  if (backup !== undefined && !all.some(({ snapshot }) => snapshot.sha256 === backup.sha256))
    throw new DroverError('snapshot.unknown', `the backup of snapshot ${backup.name} has just been removed`)
}

/** A restore request, and the cluster's spec and config while it is executed. */
type Restore = { readonly target: ClusterRow; readonly asked: Asked<'restore'> }

const restoreInPlace = async (
  context: Context,
  cluster: ClusterRow,
  about: RestoreAsked,
): Promise<Restore> => {
  const chosen = await chooseSnapshot(context, cluster, { name: about.snapshot, earlier: about.earlier })
  const { snapshot, seed } = chosen
  const fetch = chosen.fetch ?? backupOf(context.world, snapshot)
  const without = (about.without ?? []).map((name) => awayIn(context, cluster, name)).toSorted()
  const params = {
    snapshot: snapshot.name,
    sha256: snapshot.sha256,
    ...(fetch === null ? {} : { fetch }),
    ...(without.length === 0 ? {} : { without }),
  }
  const back =
    about.withK3s === true ? await withK3sOf(context, cluster, { snapshot, by: about.by }) : cluster
  const settled = await withTokenOf(context, cluster.name, {
    settled: { ...back.settled, incarnation: cluster.settled.incarnation + 1, seed },
    print: snapshot.token,
  })
  const findings = [
    ...restoreFindings(context, chosen, about),
    ...otherSeed(context, cluster, seed),
    ...('findings' in back ? back.findings : []),
  ]
  return {
    target: { ...cluster, spec: back.spec, settled },
    asked: { kind: 'restore', params, by: about.by, findings },
  }
}

/** Returns a note if the restore runs on a server other than the cluster's first server. */
const otherSeed = ({ world }: Context, { settled }: ClusterRow, seed: HostId): readonly Finding[] => {
  const nameOf = (id: HostId): string => world.hosts.get(id)?.name ?? id
  return seed === settled.seed
    ? []
    : [
        finding('note', say('finding.restore-seed', { host: nameOf(seed), seed: nameOf(settled.seed) }), [
          seed,
        ]),
      ]
}

/** Returns the id of an offline server. A connected one can't be declared lost. */
const awayIn = ({ world }: Context, cluster: ClusterRow, name: string): HostId => {
  const host = hostByName(world, name)
  if (host === null || cluster.settled.roles[host.id] !== 'server')
    throw new DroverError('resource.unknown', `${name} isn't a server in cluster ${cluster.name}`)
  if (world.live.get(host.id)?.online === true)
    throw new DroverError(
      'resource.conflict',
      `${name} is connected, so it is stopped and joins again like the others`,
    )
  return host.id
}

const held = (context: Context, cluster: ClusterRow): readonly HeldSnapshot[] =>
  (Object.keys(cluster.settled.roles) as HostId[])
    .flatMap((host) => snapshotsOn(context.world, host).map((snapshot) => ({ host, snapshot })))
    .filter(({ snapshot }) => snapshot.cluster === cluster.name)

const restoreOnto = async (
  context: Context,
  cluster: ClusterRow,
  about: RestoreAsked & { readonly onto: string },
): Promise<Restore> => {
  const moved = await moveOnto(context, cluster, about)
  const { params, spec, settled } = moved
  const findings = [...restoreFindings(context, moved.chosen, about), ...moved.findings]
  const asked = { kind: 'restore', params, by: about.by, findings, hosts: 'all' } as const
  return { target: { ...cluster, spec, settled }, asked }
}
