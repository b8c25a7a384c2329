import { DROVER_LAYOUT, DroverError, k3sReleaseUrl } from '@drover/protocol'
import type { AgentSettings } from '../../core/agent-settings.ts'
import { MIB } from '../../core/disk-space.ts'
import type { HostWriter } from '../../host/host.ts'
import type { DownloadRequest } from '../../host/net.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { REAL_CLOCK, type TimerClock } from '../../host/progress-timer.ts'
import type { StepContext } from './step.ts'

const REPORT_INTERVAL_MS = 5_000

/**
 * Throttles the progress reports of a long transfer to one per 8 MiB or five seconds, plus one at the end if
 * the total is known.
 */
export const throttleProgress = (
  report: (bytes: number, total: number | null) => void,
  clock: Pick<TimerClock, 'monotonic'> = REAL_CLOCK,
): ((bytes: number, total?: number | null) => void) => {
  let reportedBytes = 0
  let reportedAt = clock.monotonic()
  return (bytes, total = null) => {
    const now = clock.monotonic()
    if (bytes - reportedBytes < 8 * MIB && now - reportedAt < REPORT_INTERVAL_MS && bytes !== total) return
    reportedBytes = bytes
    reportedAt = now
    report(bytes, total)
  }
}

const formatMib = (bytes: number): string => (bytes / MIB).toFixed(1)

/** Reports a download's bytes and retries as the progress of a step. */
export const downloadProgress = (
  name: string,
  reportProgress: (detail: string) => void,
): Pick<DownloadRequest, 'onBytes' | 'onRetry'> => ({
  onBytes: throttleProgress((bytes, total) =>
    reportProgress(`${name}: ${formatMib(bytes)}${total === null ? '' : ` of ${formatMib(total)}`} MiB`),
  ),
  onRetry: reportProgress,
})

/** A file to download: its hash, its display name and its max size. */
export type DownloadSpec = {
  readonly sha256: string
  readonly releaseName: string
  readonly maxBytes: number
}

/** A URL to download from, with an optional certificate pin. */
export type DownloadSource = { readonly url: string; readonly pin: string | null }

/** One download source per coordinator address. The coordinator serves files by hash. */
export const coordinatorSources = (settings: AgentSettings, sha256: string): readonly DownloadSource[] =>
  settings.coordinators.map((url) => ({
    url: `${url.replace(/\/+$/, '')}/artifacts/sha256/${sha256}`,
    pin: settings.pin,
  }))

/** Creates the error for a file with the wrong hash. */
export const hashMismatch = (where: string, spec: DownloadSpec, got: string): DroverError =>
  new DroverError('binary.hash', `${spec.releaseName} from ${where} has the wrong SHA-256`, {
    evidence: `wanted ${spec.sha256}\ngot    ${got}`,
  })

const downloadFailedError = (failures: readonly DroverError[]): DroverError =>
  new DroverError(
    'binary.origin',
    failures.map((failure) => failure.message).join('; ') || 'there is no known address of the coordinator',
  )

/** Downloads a file from the first source that has it, and verifies its hash. Resolves with its size in bytes. */
export const downloadVerified = async (
  host: HostWriter,
  sources: readonly DownloadSource[],
  job: {
    readonly wanted: DownloadSpec
    readonly to: AbsolutePath
    readonly reportProgress: (detail: string) => void
  },
): Promise<number> => {
  const { wanted: spec, to, reportProgress } = job
  const failures: DroverError[] = []
  for (const { url, pin } of sources) {
    try {
      const got = await host.net.download({
        url,
        to,
        maxBytes: spec.maxBytes,
        pin,
        ...downloadProgress(spec.releaseName, reportProgress),
      })
      if (got.sha256 === spec.sha256) return got.bytes
      failures.push(hashMismatch(new URL(url).host, spec, got.sha256))
      await host.files.remove(to)
    } catch (error) {
      if (!(error instanceof DroverError) || error.code !== 'binary.origin') throw error
      failures.push(error)
    }
  }
  throw failures.find((failure) => failure.code === 'binary.hash') ?? downloadFailedError(failures)
}

/** The release to fetch from, and what a download needs of its step's context. */
type ReleaseContext = Pick<StepContext<'binary.install'>, 'settings' | 'reportProgress'> & {
  readonly params: Pick<StepContext<'binary.install'>['params'], 'version' | 'origin'>
}

const IMPORT_DIR = absolutePath(DROVER_LAYOUT.importFolder)

/**
 * The download sources of a k3s file. The coordinator's cache comes first, because it is closer and has the
 * same file. The upstream release, if allowed, is the fallback.
 */
const sourcesOf = ({ params, settings }: ReleaseContext, wanted: DownloadSpec): readonly DownloadSource[] => {
  const cache = coordinatorSources(settings, wanted.sha256)
  const upstream = { url: k3sReleaseUrl(settings.releaseBase, params.version, wanted.releaseName), pin: null }
  return params.origin === 'release' ? [...cache, upstream] : cache
}

/**
 * Copies the first of these files that has the hash, and returns whether there was one. The copy is hashed
 * too, because another step may replace the original meanwhile.
 */
export const copyVerified = async (
  { files }: HostWriter,
  candidates: readonly AbsolutePath[],
  { sha256, to }: { readonly sha256: string; readonly to: AbsolutePath },
): Promise<boolean> => {
  for (const path of candidates) {
    if (!(await files.has(path)) || (await files.sha256(path)) !== sha256) continue
    await files.copy(path, to)
    if ((await files.sha256(to)) === sha256) return true
  }
  return false
}

const copyFromImportDir = async (
  host: HostWriter,
  wanted: DownloadSpec,
  to: AbsolutePath,
): Promise<number> => {
  for (const name of (await host.files.list(IMPORT_DIR)) ?? []) {
    const path = joinPath(IMPORT_DIR, name)
    if ((await host.files.sha256(path)) !== wanted.sha256) continue
    // Copy the file and hash the copy, so that a user who can write to the original can't change what root
    // runs.
    await host.files.copy(path, to)
    const got = await host.files.sha256(to)
    if (got !== wanted.sha256) throw hashMismatch(IMPORT_DIR, wanted, got ?? 'nothing')
    return (await host.files.stat(to))?.bytes ?? 0
  }
  throw new DroverError(
    'binary.origin',
    `there is no file in ${IMPORT_DIR} with the SHA-256 ${wanted.sha256}`,
  )
}

/**
 * Fetches a k3s release file from the source that the step names, writes it to a new path and verifies its
 * hash. Resolves with its size in bytes.
 */
export const fetchReleaseFile = (
  host: HostWriter,
  context: ReleaseContext,
  job: { wanted: DownloadSpec; to: AbsolutePath },
): Promise<number> =>
  context.params.origin === 'file'
    ? copyFromImportDir(host, job.wanted, job.to)
    : downloadVerified(host, sourcesOf(context, job.wanted), {
        ...job,
        reportProgress: context.reportProgress,
      })
