// Says in a plan what becomes of the volumes on the hosts that it removes.
import { createMessage, type Evacuation, type Finding, formatNameList } from '@drover/protocol'
import {
  chooseMoves,
  claimsOnRetiringHosts,
  describeStuckClaims,
} from '../../backups/evacuation/choose-moves.ts'
import type { PlacedClaim, StuckClaim } from '../../backups/evacuation/place-claims.ts'
import { checkHostTies } from '../../backups/volumes/claim-uses.ts'
import { awaitRepository } from '../../backups/volumes/move-items.ts'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import type { VolumeJob } from '../../backups/volumes/run-step.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import { LOCAL_VOLUMES_DIR } from '../../core/planner/cluster-state/local-volumes.ts'
import { retiringHostsOf } from '../../core/planner/cluster-state/retiring-hosts.ts'
import { finding } from '../../core/planner/finding.ts'
import { findGitOpsTools, findNamedVolume } from '../../core/planner/restore/claim-effects.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** `lost` has the claims whose data the plan would delete if they were named. */
export type DataReview = {
  readonly findings: readonly Finding[]
  readonly lost: readonly string[]
  readonly evacuation?: Evacuation
}

/** Returns the folders that the leaving hosts report themselves. One with a usual name is called by its claim. */
const reportedFoldersOf = ({ context, cluster }: VolumeJob) =>
  retiringHostsOf(cluster.resolved)
    .flatMap((id) => context.state.hosts.get(id) ?? [])
    .flatMap((host) => {
      const { names = [] } = host.inventory.sections.state?.traits?.volumes ?? {}
      // Several folders of one claim have their volumes in brackets.
      return [...new Set(names.map((name) => name.replace(/ \(.*\)$/, '')))].map((name) => ({ name, host }))
    })

/**
 * Finds the data that no move would take along. A folder whose claim is on another host is an earlier copy,
 * and isn't among it.
 */
const findUnclaimedFolders = (job: VolumeJob): readonly StuckClaim[] => {
  const { claims, read } = volumesOf(job.context.state, job.cluster)
  const error = read?.error ?? null
  const paths = claimsOnRetiringHosts(job).map(({ claim }) => `${claim.volume?.local?.path ?? ''}/`)
  const isClaimed = (name: string): boolean =>
    claims?.has(name) === true || paths.some((path) => path.startsWith(`${LOCAL_VOLUMES_DIR}/${name}/`))
  const reason =
    error === null
      ? `no claim uses its folder in ${LOCAL_VOLUMES_DIR} any more`
      : `the cluster's claims can't be read: ${error}`
  return reportedFoldersOf(job)
    .filter(({ name }) => error !== null || !isClaimed(name))
    .map((folder) => ({ ...folder, reason }))
}

const describeGroup = (group: readonly PlacedClaim[]): readonly Finding[] => {
  const [first] = group
  if (first === undefined) return []
  const users = new Set(group.flatMap(({ use }) => use?.users ?? []).map(({ name }) => name))
  const args = {
    claims: group.map(({ name }) => name).join(', '),
    from: first.host.name,
    host: first.target.name,
    users: formatNameList([...users]) || 'its workload',
  }
  return [finding('asks', createMessage('finding.evacuation', args), [first.host.id])]
}

const describeMoves = async (
  { context }: VolumeJob,
  placed: readonly PlacedClaim[],
  { moves }: Evacuation,
): Promise<readonly Finding[]> => {
  const findings = [...Map.groupBy(placed, ({ group }) => group).values()].flatMap(describeGroup)
  for (const [at, { name, use, target }] of placed.entries()) {
    if (use === undefined) continue
    findings.push(
      ...findNamedVolume(name, use.volumeNameManager, moves.volumes[at]?.volume ?? ''),
      ...findGitOpsTools(use),
      ...(await checkHostTies(context, use, target)),
    )
  }
  return findings
}

/** `job` has the cluster as the plan would leave it, and `before` as it is. */
export const planEvacuation = async (job: VolumeJob, before: ClusterRow): Promise<DataReview> => {
  const { context, cluster } = job
  if (retiringHostsOf(cluster.resolved).length === 0) return { findings: [], lost: [] }
  await readClaims(context, before)
  const isRead = volumesOf(context.state, cluster).read?.error === null
  const { discardedClaims = [] } = cluster.resolved
  const unclaimed = findUnclaimedFolders(job)
  const lost = [...claimsOnRetiringHosts(job), ...unclaimed].map(({ name }) => name)
  const { placed, stuck, evacuation } = isRead
    ? await chooseMoves({
        ...job,
        openRepository: awaitRepository,
        isJoining: (id) => before.resolved.roles[id] === undefined,
      })
    : { placed: [], stuck: [], evacuation: undefined }
  const refusals = describeStuckClaims([
    ...stuck,
    ...unclaimed.filter(({ name }) => !discardedClaims.includes(name)),
  ]).map((args) => finding('fatal', createMessage('finding.evacuation-stuck', args)))
  if (evacuation === undefined) return { findings: refusals, lost }
  return { findings: [...refusals, ...(await describeMoves(job, placed, evacuation))], lost, evacuation }
}
