import { createReadStream } from 'node:fs'
import { chmod, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { PassThrough, pipeline, type Readable } from 'node:stream'
import { type Artifact, DroverError, proxySettingsFromEnv } from '@drover/protocol'
import { streamDownload } from '@drover/protocol/node'
import { RESTIC_VERSION, type ResticRelease, resticReleaseFor } from '@drover/protocol/volumes'
import unbzip2 from 'unbzip2-stream'
import type { Context } from '../../fleet/context.ts'
import { readArtifacts, writeArtifact } from '../../store/artifacts.ts'
import { isInCache, storeInCache } from './artifact-cache.ts'

export type ResticDeps = Pick<Context, 'db' | 'dataDir' | 'proxies' | 'now' | 'shareFiles'>
type Arch = Artifact['arch']

/** The architecture of the restic that the coordinator itself runs. */
export const OWN_ARCH: Arch = process.arch === 'arm64' ? 'arm64' : 'amd64'

export const resticImportCommandOf = (file: string, arch: Arch): string =>
  `drover artifacts import ${file} --kind restic --arch ${arch}`

const download = async (context: ResticDeps, { url, sha256 }: ResticRelease): Promise<void> => {
  const content = streamDownload(new URL(url), {
    proxies: context.proxies ?? proxySettingsFromEnv({}),
    headers: { 'user-agent': 'drover-coordinator' },
    signal: new AbortController().signal,
  })
  await storeInCache(context.dataDir, content, sha256)
}

const unpack = (path: string): Readable =>
  pipeline(createReadStream(path), unbzip2(), new PassThrough(), () => undefined)

export const findCachedRestic = async (
  { db, dataDir }: Pick<ResticDeps, 'db' | 'dataDir'>,
  arch: Arch,
): Promise<Artifact | undefined> =>
  (await readArtifacts(db)).find(
    (one) => one.kind === 'restic' && one.arch === arch && isInCache(dataDir, one),
  )

/**
 * Returns the SHA-256 of the restic program for an architecture: the one that was imported last, or else the
 * pinned release, which is downloaded and unpacked into the cache once.
 */
export const findRestic = async (
  context: ResticDeps,
  arch: Arch,
  release = resticReleaseFor(arch),
): Promise<string> => {
  const { db, dataDir, now } = context
  const cached = await findCachedRestic(context, arch)
  if (cached !== undefined && !cached.name.endsWith('.bz2')) return cached.sha256
  if (cached === undefined)
    await download(context, release).catch((error: Error) => {
      throw new DroverError(
        'artifact.unknown',
        `the coordinator can't download restic from ${release.url} (${error.message}). Get that file, and run ${resticImportCommandOf(release.name, arch)}`,
      )
    })
  const archive = join(dataDir.artifacts, cached?.sha256 ?? release.sha256)
  const { sha256, size } = await storeInCache(dataDir, unpack(archive))
  await context.shareFiles([join(dataDir.artifacts, sha256)])
  const version = cached?.version ?? RESTIC_VERSION
  await writeArtifact(db, { sha256, size, name: 'restic', kind: 'restic', version, arch, addedAt: now() })
  if (cached === undefined) await rm(archive, { force: true })
  return sha256
}

/** Returns the path of the restic that the coordinator itself runs. */
export const findOwnRestic = async (context: ResticDeps): Promise<string> => {
  const path = join(context.dataDir.artifacts, await findRestic(context, OWN_ARCH))
  await chmod(path, 0o700)
  return path
}
