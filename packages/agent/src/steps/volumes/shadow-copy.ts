// The mode `pause`: restic reads a copy that is of one instant, instead of the volume.
import { textDigest } from '@drover/protocol'
import { shadowReserveOf } from '../../core/volumes/shadow-room.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import type { ResticCommand, ShadowCopy, ShadowFolder, ShadowOutcome } from '../../host/restic.ts'
import { hasStaging, openStaging, removeStaging } from '../../host/staging-folders.ts'
import { runAsUnit } from '../../host/transient-units.ts'
import type { BackupJob, SourceVolume } from './backup-source.ts'
import type { Watch } from './watch-volume.ts'

/** The kubelet's own default, which is above k3s's. */
const DEFAULT_EVICTION = { perMille: 100, bytes: 0 } as const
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
    bytes += file.storedBytes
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

/** Returns what the copies on one disk must leave free there, or null if they don't fit. */
const findRoom = async ({ host, context }: BackupJob, watches: readonly Watch[]): Promise<number | null> => {
  const copies = await Promise.all(watches.map((watch) => copyOf(host, watch)))
  const [folder = absolutePath('/')] = copies
  let availableBytes = await host.files.freeBytes(folder)
  let neededBytes = 0
  for (const [at, copy] of copies.entries()) {
    const present = await sizeOf(host, copy)
    availableBytes += present
    neededBytes += Math.max(present, watches[at]?.plan.bytes ?? 0)
  }
  const { eviction = DEFAULT_EVICTION } = context.params
  const reserve = shadowReserveOf({ diskBytes: await host.files.diskBytes(folder), availableBytes, eviction })
  return availableBytes - neededBytes < reserve ? null : reserve
}

const openCopy = async (host: HostWriter, watch: Watch, reserveBytes: number): Promise<ShadowFolder> => {
  const { volume, plan } = watch
  await openStaging(host, await stagingOf(host, volume))
  return {
    volume: volume.path,
    copy: await copyOf(host, watch),
    skipped: [...decodeNames(plan.liveFolders), ...(volume.omit?.folders ?? [])],
    reserveBytes,
  }
}

const copyAll = async (job: BackupJob, watches: readonly Watch[]): Promise<ShadowOutcome | undefined> => {
  const { host, context } = job
  const folders: ShadowFolder[] = []
  for (const own of Map.groupBy(watches, ({ volume }) => volume.storage).values()) {
    const reserveBytes = await findRoom(job, own)
    if (reserveBytes === null) return { pause: { obstacle: 'no-room' }, writtenBytes: 0 }
    for (const watch of own) folders.push(await openCopy(host, watch, reserveBytes))
  }
  const [first, ...others] = folders
  if (first === undefined) return undefined
  const limitMs = Math.max(...watches.map(({ volume }) => volume.pause?.limitMs ?? 0))
  return host.restic.shadow({
    ...first,
    others,
    pods: context.params.set?.pods ?? [],
    limitMs,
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
  const outcome = await copyAll(job, copied)
  if (outcome !== undefined && 'obstacle' in outcome.pause && outcome.pause.obstacle === 'no-room')
    for (const { volume } of watches) await removeShadowCopy(job.host, volume)
  return outcome
}
