// The mode `pause`: restic reads a copy that is of one instant, instead of the volume.
import { textDigest } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import type { ResticCommand, ShadowCopy, ShadowFolder, ShadowOutcome } from '../../host/restic.ts'
import { hasStaging, openStaging, removeStaging } from '../../host/staging-folders.ts'
import { runAsUnit } from '../../host/transient-units.ts'
import type { BackupJob, SourceVolume } from './backup-source.ts'
import type { Watch } from './watch-volume.ts'

const FREE_SHARE_OF_DISK = 0.15
/** After this time beyond the limit, systemd ends a guard that hangs. */
const GUARD_GRACE_SECONDS = 2

/** The copy is beside the volumes, because Drover's own folder may be on a smaller disk. */
const stagingOf = async (host: HostReader, { storage, id }: SourceVolume): Promise<AbsolutePath> =>
  joinPath(
    (await host.files.realPath(absolutePath(storage))) ?? absolutePath(storage),
    `.shadow-${textDigest(id)}`,
  )

/** A copy that can't be removed, as on a full disk, mustn't cost the backup. The next one tries again. */
export const removeShadowCopy = async (host: HostWriter, volume: SourceVolume): Promise<void> => {
  const staging = await stagingOf(host, volume)
  if (await hasStaging(host, staging)) await removeStaging(host, staging).catch(() => undefined)
}

const sizeOf = async (host: HostReader, folder: AbsolutePath): Promise<number> => {
  let bytes = 0
  await host.files.search(folder, (file) => {
    bytes += file.bytes
    return null
  })
  return bytes
}

/** The guard has its own unit, because systemd kills a step together with its children. */
const guardOf = (host: HostWriter, limitMs: number): ShadowCopy['guard'] => ({
  start: ({ pause, thaw }) =>
    runAsUnit(host.tools, {
      unit: 'drover-pause',
      options: ['--collect'],
      properties: [
        `RuntimeMaxSec=${String(Math.ceil(limitMs / 1000) + GUARD_GRACE_SECONDS)}`,
        'TimeoutStopSec=2',
        `ExecStopPost=/bin/sh -c "${thaw}"`,
      ],
      command: ['/bin/sh', '-c', pause],
    }),
  // It has ended by itself if the time was up.
  stop: () => host.units.stop('drover-pause.service').catch(() => undefined),
})

/** A folder whose name isn't valid UTF-8 can't be named in a command, so it is copied. */
const decodeNames = (paths: readonly string[]): readonly string[] =>
  paths.map((path) => Buffer.from(path, 'latin1').toString()).filter((path) => !path.includes('\uFFFD'))

const isAllLive = ({ plan }: Watch): boolean => plan.liveFolders[0] === ''

const copyOf = async (host: HostReader, { volume }: Watch): Promise<AbsolutePath> =>
  joinPath(await stagingOf(host, volume), 'volume')

/** Returns what restic reads after a pause, or undefined for the volume itself. */
export const shadowFolderOf = async ({ host }: BackupJob, watch: Watch): Promise<ResticCommand['folder']> => {
  if (isAllLive(watch)) return undefined
  const overlays = decodeNames(watch.plan.liveFolders).map((to) => ({
    path: joinPath(watch.volume.path, to),
    to,
  }))
  return { path: await copyOf(host, watch), isReadOnly: true, overlays }
}

const reserveOf = async (host: HostReader, copy: AbsolutePath): Promise<number> =>
  FREE_SHARE_OF_DISK * (await host.files.diskBytes(copy))

/** Returns null if the copy doesn't fit. */
const openCopy = async (host: HostWriter, watch: Watch): Promise<ShadowFolder | null> => {
  const { volume, plan } = watch
  const copy = await copyOf(host, watch)
  const growth = Math.max(0, plan.bytes - (await sizeOf(host, copy)))
  if ((await host.files.freeBytes(copy)) - growth < (await reserveOf(host, copy))) return null
  await openStaging(host, await stagingOf(host, volume))
  return {
    volume: volume.path,
    copy,
    skipped: [...decodeNames(plan.liveFolders), ...(volume.omit?.folders ?? [])],
  }
}

const copyAll = async ({ host, context }: BackupJob, watches: readonly Watch[]): Promise<ShadowOutcome> => {
  const folders: (ShadowFolder | null)[] = []
  for (const watch of watches) folders.push(await openCopy(host, watch))
  const [first, ...others] = folders.filter((folder) => folder !== null)
  if (first === undefined || folders.includes(null))
    return { pause: { obstacle: 'no-room' }, writtenBytes: 0 }
  const limitMs = Math.max(...watches.map(({ volume }) => volume.pause?.limitMs ?? 0))
  return host.restic.shadow({
    ...first,
    others,
    pods: context.params.set?.pods ?? [],
    limitMs,
    reserveBytes: await reserveOf(host, first.copy),
    guard: guardOf(host, limitMs),
    onProgress: context.reportProgress,
  })
}

/** Brings the shadow copies of a set up to date, in one pause. Returns undefined if there is nothing to copy. */
export const takePausedCopy = async (
  job: BackupJob,
  watches: readonly Watch[],
): Promise<ShadowOutcome | undefined> => {
  const copied = watches.filter((watch) => !isAllLive(watch))
  const outcome = copied.length === 0 ? undefined : await copyAll(job, copied)
  if (outcome !== undefined && 'obstacle' in outcome.pause && outcome.pause.obstacle === 'no-room')
    for (const { volume } of watches) await removeShadowCopy(job.host, volume)
  return outcome
}
