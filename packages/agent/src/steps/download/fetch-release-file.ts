import { DROVER_LAYOUT, DroverError, k3sReleaseUrl } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import type { StepContext } from '../shared/step.ts'
import {
  coordinatorSources,
  downloadVerified,
  hashMismatch,
  type DownloadSource,
  type DownloadSpec,
} from './download-verified.ts'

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
