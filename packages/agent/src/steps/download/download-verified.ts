import { DroverError } from '@drover/protocol'
import type { AgentSettings } from '../../core/agent-settings.ts'
import { MIB } from '../../core/disk-space.ts'
import type { HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import { throttleProgress } from '../shared/throttle-progress.ts'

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

const formatMib = (bytes: number): string => (bytes / MIB).toFixed(1)

const unreachable = (failures: readonly DroverError[]): DroverError =>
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
    const onBytes = throttleProgress((bytes, total) =>
      reportProgress(
        `${spec.releaseName}: ${formatMib(bytes)}${total === null ? '' : ` of ${formatMib(total)}`} MiB`,
      ),
    )
    try {
      const got = await host.net.download({
        url,
        to,
        maxBytes: spec.maxBytes,
        pin,
        onBytes,
        onBusy: reportProgress,
      })
      if (got.sha256 === spec.sha256) return got.bytes
      failures.push(hashMismatch(new URL(url).host, spec, got.sha256))
      await host.files.remove(to)
    } catch (error) {
      if (!(error instanceof DroverError) || error.code !== 'binary.origin') throw error
      failures.push(error)
    }
  }
  throw failures.find((failure) => failure.code === 'binary.hash') ?? unreachable(failures)
}
