import { Capability, DroverError, errorMessageOf } from '@drover/protocol'
import type { InspectionParams, InspectionReport } from '@drover/protocol/inspections'
import { type Claim, claimNameOf } from '@drover/protocol/volumes'
import { retiringHostsOf } from '../../core/planner/cluster-state/retiring-hosts.ts'
import type { ChangeDeps } from '../../fleet/context.ts'
import { mayRecordBindings, recordBindings } from './record-bindings.ts'
import { hostOfClaim } from './volume-status.ts'
import { type ClusterVolumes, volumesOf } from './volume-state.ts'
import { canTakeOrders } from '../../hosts/agent-updates/host-states.ts'
import {
  inspectAnyServer,
  type InspectDeps,
  inspectingServersOf,
  inspectServer,
  oldServersErrorOf,
} from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'

const MAX_CLAIMS = 10_000

/** Returns the servers that can run the steps for volumes, those with a working API first. */
export const requireServers = (
  context: InspectDeps,
  cluster: ClusterRow,
): readonly [HostRow, ...HostRow[]] => {
  const [first, ...others] = inspectingServersOf(context, cluster)
  if (first !== undefined) return [first, ...others]
  throw new DroverError(
    'resource.conflict',
    oldServersErrorOf(context.state, cluster)?.message ?? 'no server is connected',
  )
}

/** Asks one server after another. Throws if none answers. */
export const inspectClaims = async (
  context: InspectDeps,
  cluster: ClusterRow,
  params: InspectionParams<'claims'>,
): Promise<InspectionReport<'claims'>> => {
  const servers = requireServers(context, cluster)
  const knowsSources = servers.every(({ capability }) => capability >= Capability.currentAfterRestore)
  const asked = {
    ...params,
    mounts: true,
    writers: true,
    ...(knowsSources && { sources: true as const }),
  } as const
  const { report, error } = await inspectAnyServer(context, servers, { topic: 'claims', params: asked })
  if (report === null) throw new DroverError('resource.conflict', error)
  return report
}

/** Returns the indexes of the paths that a host lacks, or null if it can't tell. */
export const readMissing = async (context: InspectDeps, host: HostRow | undefined, paths: string[]) => {
  if (host === undefined || !canTakeOrders(context.state, host)) return null
  const { report } = await inspectServer(context, host, { topic: 'volume-folders', params: { paths } })
  return report?.missing ?? null
}

const findMissingFolders = async (context: InspectDeps, cluster: ClusterRow, claims: readonly Claim[]) => {
  const byHost = Map.groupBy(claims, (claim) => hostOfClaim(context.state, cluster, claim))
  const missing = [...byHost].map(async ([host, own]) => {
    const paths = own.map(({ volume }) => volume?.local?.path ?? '')
    return ((await readMissing(context, host, paths)) ?? []).flatMap((at) => own[at]?.volume?.name ?? [])
  })
  return new Set((await Promise.all(missing)).flat())
}

const findOldFolders = async (context: InspectDeps, cluster: ClusterRow, claims: readonly Claim[]) => {
  const { state } = context
  const used = new Set(claims.map(({ volume }) => volume?.local?.path))
  // The old folders of a leaving host go with it.
  const retiring = retiringHostsOf(cluster.resolved)
  const earlier = claims
    .filter(({ volume }) => volume?.restore === 'complete')
    .flatMap((claim) =>
      (volumesOf(state, cluster).backups?.get(claimNameOf(claim.template)) ?? []).filter(
        ({ host, path }) =>
          path !== undefined && !used.has(path) && host !== hostOfClaim(state, cluster, claim)?.id,
      ),
    )
  const newest = new Map(
    earlier
      .filter(({ host }) => !retiring.includes(host))
      .toReversed()
      .map((backup) => [backup.volume, backup]),
  )
  const found = [...Map.groupBy(newest.values(), ({ host }) => host)].map(async ([id, own]) => {
    const paths = own.map(({ path = '' }) => path)
    const missing = await readMissing(context, state.hosts.get(id), paths)
    return own.filter((_, at) => missing?.includes(at) === false)
  })
  return (await Promise.all(found)).flat()
}

/** A failed backup says nothing about the volume that a claim has after a restore or a move. */
const forgetFailuresOfOldVolumes = (
  { claims: before, failures }: ClusterVolumes,
  claims: ReadonlyMap<string, Claim>,
): void => {
  for (const name of failures.keys())
    if (claims.get(name)?.volume?.name !== before?.get(name)?.volume?.name) failures.delete(name)
}

const read = async (context: InspectDeps & ChangeDeps, cluster: ClusterRow): Promise<void> => {
  const volumes = volumesOf(context.state, cluster)
  const at = context.now()
  const claims = new Map<string, Claim>()
  const mayRecord = mayRecordBindings(context, cluster)
  try {
    for (let hasMore = true; hasMore;) {
      const page = await inspectClaims(context, cluster, {
        after: [...claims.keys()].at(-1) ?? '',
        only: null,
      })
      const before = claims.size
      for (const claim of page.claims) claims.set(claimNameOf(claim.template), claim)
      volumes.hasStoppedWorkloads = page.hasStopped
      hasMore = page.hasMore
      // A claim that is left out would pass for deleted, so a list that is cut counts as unread.
      if (hasMore && (claims.size === before || claims.size >= MAX_CLAIMS))
        throw new Error(`only the first ${String(claims.size)} claims can be listed`)
    }
    if (!volumes.hasStoppedWorkloads) volumes.startFailure = undefined
    const missingFolders = await findMissingFolders(context, cluster, [...claims.values()])
    const oldFolders = await findOldFolders(context, cluster, [...claims.values()])
    const names = [...claims.values()].flatMap(({ volume }) => volume?.name ?? [])
    const seenSince = new Map(names.map((name) => [name, volumes.seenSince.get(name) ?? at]))
    forgetFailuresOfOldVolumes(volumes, claims)
    Object.assign(volumes, { claims, seenSince, missingFolders, oldFolders, read: { at, error: null } })
    if (mayRecord) await recordBindings(context, cluster)
  } catch (error) {
    volumes.read = { at, error: errorMessageOf(error) }
  }
}

/**
 * Reads a cluster's claims into the state, unless a reading has begun since `since` and since the last run,
 * which may have changed their volumes. It never throws.
 */
export const readClaims = async (
  context: InspectDeps & ChangeDeps,
  cluster: ClusterRow,
  since = context.now(),
): Promise<void> => {
  const volumes = volumesOf(context.state, cluster)
  const runEndedAt = Math.min(context.state.runs.get(cluster.name)?.endedAt ?? since, context.now())
  const isFresh = (): boolean => (volumes.read?.at ?? -Infinity) >= Math.max(since, runEndedAt)
  if (!isFresh()) await volumes.reading
  if (isFresh()) return
  volumes.reading ??= read(context, cluster).finally(() => (volumes.reading = null))
  await volumes.reading
}

/** How old the claims may be when a user asks what a loss would cost. */
export const LOSS_CLAIMS_MAX_AGE_MS = 15_000
