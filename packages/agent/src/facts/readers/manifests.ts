import { manifestPath, parseManifestHeader, type ReportedFacts } from '@drover/protocol'
import { truncateText } from '../../core/text.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import type { ChartStatus, HelmErrorCache } from '../../host/read/addons/chart-status.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import { type ClusterApi, createClusterApi } from '../../host/read/addons/cluster-api.ts'
import {
  isChartManifest,
  type ManifestStatus,
  readAppliedChecksum,
  readManifestStatus,
} from '../../host/read/addons/manifest-status.ts'
import { hasClaim } from '../../host/read/addons/release-claims.ts'
import { hasNewSoftware, type SoftwareCache } from '../../host/read/addons/release-software.ts'
import { isRemovalLocked } from '../../host/read/addons/removal.ts'
import {
  hasChartVersionChanged,
  readRollbackNote,
  readWorkingCopyState,
} from '../../host/read/addons/working-copy.ts'
import { belongsToRelease, MANAGED_BY_HELM } from '../../host/read/addons/workloads.ts'
import { type ManifestFile, readManifestFiles } from '../../host/read/manifests.ts'
import type { FactReader } from './reader.ts'

type ManifestFact = ReportedFacts['manifests'][string]
type ChartFact = NonNullable<ManifestFact['chart']>
type Status = Pick<ManifestFact, 'applied' | 'ready' | 'said' | 'chart'>

const MAX_MESSAGE_LENGTH = 400
/** Listing a release's workloads takes several requests, so a chart that is ready is checked less often. */
const READY_CHART_CACHE_MS = 30_000
/** Kubernetes cuts its timestamps down to whole seconds. */
const TIMESTAMP_PRECISION_MS = 1_000

type ManifestReaderState = {
  readonly now: () => number
  readonly helmErrors: HelmErrorCache
  readonly software: SoftwareCache
  readonly readyCharts: Map<
    string,
    { readonly checksum: string | undefined; readonly at: number; readonly status: ManifestStatus }
  >
}

type Poll = ManifestReaderState & { readonly host: HostReader; readonly api: ClusterApi }

const readCachedStatus = async (
  { api, now, helmErrors, readyCharts }: Poll,
  file: ManifestFile,
): Promise<ManifestStatus> => {
  const checksum = `${file.checksum} ${(await readAppliedChecksum(api, file.name)) ?? ''}`
  const cached = readyCharts.get(file.name)
  if (cached?.checksum === checksum && Math.abs(now() - cached.at) < READY_CHART_CACHE_MS)
    return cached.status
  const status = await readManifestStatus(api, file, helmErrors)
  if (status.chart?.why === null) readyCharts.set(file.name, { checksum, at: now(), status })
  else readyCharts.delete(file.name)
  return status
}

/** False if the change has created a volume claim, because a rollback deletes what the change has added. */
const isRollbackSafe = async (
  api: ClusterApi,
  { release }: ChartStatus,
  changedAt: number,
): Promise<boolean> =>
  release !== undefined &&
  !(await api.metadata(`/api/v1/persistentvolumeclaims?${MANAGED_BY_HELM}`)).some(
    (claim) =>
      belongsToRelease(claim, release) &&
      Date.parse(claim.creationTimestamp) + TIMESTAMP_PRECISION_MS > changedAt,
  )

const mayHaveMigrated = async (
  { host, api, software }: Poll,
  name: string,
  { release }: ChartStatus,
  changedAt: number,
): Promise<boolean> =>
  release !== undefined &&
  (await hasClaim(api, release)) &&
  ((await hasChartVersionChanged(host, name)) ||
    (await hasNewSoftware(api, release, changedAt - TIMESTAMP_PRECISION_MS, software)))

const readFailureState = async (poll: Poll, name: string, chart: ChartStatus): Promise<ChartFact> => {
  const { host, api } = poll
  const { failure } = chart
  const changedAt = Math.floor((await host.files.stat(absolutePath(manifestPath(name))))?.modifiedMs ?? 0)
  const canRollBack =
    (await readWorkingCopyState(host, name)) === 'replaced' && (await isRollbackSafe(api, chart, changedAt))
  return {
    ...(failure && {
      failed: { job: failure.job, isStale: failure.at + TIMESTAMP_PRECISION_MS < changedAt },
    }),
    ...(canRollBack ? { changedAt } : {}),
    ...(canRollBack && (await mayHaveMigrated(poll, name, chart, changedAt))
      ? { mayHaveMigrated: true }
      : {}),
  }
}

const readChartFact = async (
  poll: Poll,
  name: string,
  chart: ChartStatus | undefined,
): Promise<ChartFact> => ({
  ...(chart && { installed: chart.release !== undefined }),
  ...(chart?.version === undefined ? {} : { version: chart.version }),
  ...(chart === undefined || chart.why === null ? {} : await readFailureState(poll, name, chart)),
  ...((await isRemovalLocked(poll.api, name)) ? { locked: true } : {}),
})

const readStatus = async (poll: Poll, file: ManifestFile): Promise<Status> => {
  try {
    const { applied, why, chart } = await readCachedStatus(poll, file)
    return {
      applied,
      ready: applied && why === null,
      said: why === null ? null : truncateText(why, MAX_MESSAGE_LENGTH),
      ...(isChartManifest(file) ? { chart: await readChartFact(poll, file.name, chart) } : {}),
    }
  } catch (error) {
    if (error instanceof ApiUnavailableError) return { applied: false, ready: false, said: null }
    throw error
  }
}

const readManifestFact = async (poll: Poll, file: ManifestFile): Promise<ManifestFact> => {
  const status = await readStatus(poll, file)
  const note = await readRollbackNote(poll.host, file.name)
  const rolledBack =
    note !== null && (await readWorkingCopyState(poll.host, file.name)) === 'in-use' ? note : null
  return {
    sha256: file.sha256,
    ...(file.secrets && { secrets: file.secrets }),
    changed: parseManifestHeader(file.text) === null,
    ...status,
    ...(rolledBack === null ? {} : { chart: { ...status.chart, rolledBack } }),
  }
}

/**
 * Creates a reader of Drover's manifests and the status of each in k3s. It queries the API only if there are
 * manifests.
 */
export const createManifestsReader = (now: () => number): FactReader<'manifests'> => {
  const memory: ManifestReaderState = {
    now,
    helmErrors: new Map(),
    software: new Map(),
    readyCharts: new Map(),
  }
  return async (host) => {
    const poll = { ...memory, host, api: createClusterApi(host) }
    const facts: Record<string, ManifestFact> = {}
    for (const file of await readManifestFiles(host)) facts[file.name] = await readManifestFact(poll, file)
    return facts
  }
}

export const readManifests: FactReader<'manifests'> = (host) => createManifestsReader(() => 0)(host)
