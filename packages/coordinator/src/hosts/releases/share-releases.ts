// Shares one download of k3s among the hosts on the coordinator's network.
import type { Plan, StepParams } from '@drover/protocol'
import {
  isOnCoordinatorNetwork,
  isRetained,
  type PlannedFiles,
  type ReleaseFile,
  upstreamFilesOf,
} from '../../core/releases/release-files.ts'
import { actionsOf } from '../../core/rollouts/compare-plans.ts'
import type { Context } from '../../fleet/context.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { Task } from '../../fleet/task.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readPlanMetadata } from '../../store/plan-notes.ts'
import { createLock } from '../../system/lock.ts'
import type { ReadableFile } from '../../system/readable-file.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import { preparationsOf } from './preparations.ts'
import {
  listCachedReleases,
  openCachedRelease,
  type ReleaseCacheDeps,
  removeCachedRelease,
  startDownload,
} from './release-cache.ts'

type Deps = ReleaseCacheDeps & Pick<Context, 'location'>

const prefetchOf = defineFeatureState(() => ({
  planned: null as PlannedFiles | null,
  withLock: createLock(),
}))

const isLocal = ({ location }: Deps, host: HostRow | undefined, source = host?.address): boolean =>
  isOnCoordinatorNetwork(host?.inventory.sections.network?.nics ?? [], {
    source: unmapIpv4(source ?? ''),
    coordinator: location.addresses,
  })

const findOrderedFile = (context: Deps, sha256: string, source: string): ReleaseFile | undefined =>
  [...context.state.orders.values()]
    .filter(
      ({ kind, endedAt }) => (kind === 'binary.install' || kind === 'binary.prepare') && endedAt === null,
    )
    .filter(({ host }) => isLocal(context, context.state.hosts.get(host), source))
    .flatMap((order) => upstreamFilesOf(stepParamsOf(order) as StepParams<'binary.install'>))
    .find((file) => file.sha256 === sha256)

/**
 * Opens a file that a local host at this address was ordered to download, and fetches it if necessary. Nobody
 * else gets it, so remote sites don't use the coordinator's line.
 */
export const openReleaseFile = async (
  context: Deps,
  sha256: string,
  source: string,
): Promise<ReadableFile | null> => {
  const file = findOrderedFile(context, sha256, source)
  if (file === undefined) return null
  startDownload(context, file)
  return openCachedRelease(context, sha256)
}

const hashesInUse = (context: Deps): ReadonlySet<string> => {
  const { state } = context
  const hashes = [...state.clusters.values()]
    .filter(({ resolved }) => memberHostsOf(state, resolved.roles).some((host) => isLocal(context, host)))
    .flatMap(({ resolved }) => Object.values(resolved.artifacts))
    .flatMap(({ binary, images }) => [binary, ...images.map(({ sha256 }) => sha256)])
  const upcoming = [...preparationsOf(state).values()]
    .flatMap(({ downloads }) => [...downloads])
    .flatMap(([host, files]) => (isLocal(context, state.hosts.get(host)) ? upstreamFilesOf(files) : []))
  return new Set([...hashes, ...upcoming.map(({ sha256 }) => sha256)])
}

const prune = async (context: Deps): Promise<void> => {
  const cached = await listCachedReleases(context)
  if (cached.length === 0) return
  const input = {
    inUse: hashesInUse(context),
    planned: prefetchOf(context.state).planned,
    now: context.now(),
  }
  for (const sha256 of cached) if (!isRetained(sha256, input)) await removeCachedRelease(context, sha256)
}

/** Starts the downloads of a plan's files, in place of an earlier plan's. Never throws. */
export const prefetchFiles = async (
  context: Deps,
  plan: string | null,
  files: readonly ReleaseFile[],
): Promise<void> => {
  const { state, now, log } = context
  const prefetch = prefetchOf(state)
  const replace = async (): Promise<void> => {
    prefetch.planned = { plan, at: now(), files }
    await prune(context)
    for (const file of files) startDownload(context, file)
  }
  await prefetch.withLock(replace).catch((error: unknown) => log.warn({ error }, "k3s can't be cached"))
}

/** Starts the downloads that a plan's local hosts will need. Never throws. */
export const prefetchForPlan = async (context: Deps, id: string, plan: Plan): Promise<void> => {
  const { state } = context
  const files = actionsOf(plan).flatMap((action) =>
    action.kind === 'binary.install' && isLocal(context, state.hosts.get(action.host))
      ? upstreamFilesOf(action.params)
      : [],
  )
  // For a rollback, the hosts usually have the binary.
  const isRollback = plan.findings.some(({ said }) => said.code === 'finding.goes-back')
  if (files.length === 0 || isRollback || plan.findings.some(({ level }) => level === 'fatal')) return
  await prefetchFiles(context, id, files)
}

export const PRUNE_RELEASES_TASK: Task = {
  name: 'prune-release-cache',
  summary: "Deletes the downloaded k3s releases that no cluster on the coordinator's network needs",
  everyMs: 60_000,
  run: (context) => {
    const prefetch = prefetchOf(context.state)
    return prefetch.withLock(async () => {
      const plan = prefetch.planned?.plan ?? null
      if (plan !== null && (await readPlanMetadata(context.db, plan)).discardedBy !== null)
        prefetch.planned = null
      await prune(context)
    })
  },
}
