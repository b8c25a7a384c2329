// The mode `pause`: restic reads a copy that is of one instant, instead of the volume.
import { type StepParams, textDigest } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { surveyVolume } from '../../host/read/survey-volume.ts'
import type { ResticCommand, ShadowCopy, ShadowOutcome } from '../../host/restic.ts'
import { hasStaging, openStaging, removeStaging } from '../../host/staging-folders.ts'
import { runAsUnit } from '../../host/transient-units.ts'
import type { StepContext } from '../shared/step.ts'

const FREE_SHARE_OF_DISK = 0.15
/** After this time beyond the limit, systemd ends a guard that hangs. */
const GUARD_GRACE_SECONDS = 2

type Pause = NonNullable<StepParams<'volume.backup'>['pause']>
/** Unlike the path of a mount, `id` stays the same when the pod is replaced. */
export type VolumeFolder = { readonly storage: string; readonly path: AbsolutePath; readonly id: string }

/** The copy is beside the volumes, because Drover's own folder may be on a smaller disk. */
const stagingOf = async (host: HostReader, { storage, id }: VolumeFolder): Promise<AbsolutePath> =>
  joinPath(
    (await host.files.realPath(absolutePath(storage))) ?? absolutePath(storage),
    `.shadow-${textDigest(id)}`,
  )

/** A copy that can't be removed, as on a full disk, mustn't cost the backup. The next one tries again. */
export const removeShadowCopy = async (host: HostWriter, volume: VolumeFolder): Promise<void> => {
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
const guardOf = (host: HostWriter, { limitMs }: Pause): ShadowCopy['guard'] => ({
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

export type PausedSource = Partial<ShadowOutcome> & {
  readonly database: string | null
  readonly folder: NonNullable<ResticCommand['folder']>
}

/** Returns what restic should read: a shadow copy, or the volume itself with the obstacle to that. */
export const preparePausedSource = async (
  host: HostWriter,
  { reportProgress, params: { omit } }: StepContext<'volume.backup'>,
  { volume, pause }: { readonly volume: VolumeFolder; readonly pause: Pause },
): Promise<PausedSource> => {
  const { database, liveFolders, bytes } = await surveyVolume(host, volume.path, { omit })
  const live = { database, folder: { path: volume.path, isReadOnly: true } }
  if (database === null && pause.onlyDatabase) return live
  const staging = await stagingOf(host, volume)
  const copy = joinPath(staging, 'volume')
  const reserveBytes = FREE_SHARE_OF_DISK * (await host.files.diskBytes(copy))
  const growth = Math.max(0, bytes - (await sizeOf(host, copy)))
  if ((await host.files.freeBytes(copy)) - growth < reserveBytes)
    return { ...live, pause: { obstacle: 'no-room' }, writtenBytes: 0 }
  await openStaging(host, staging)
  const separate = decodeNames(liveFolders)
  const outcome = await host.restic.shadow({
    volume: volume.path,
    copy,
    skipped: [...separate, ...(omit?.folders ?? [])],
    limitMs: pause.limitMs,
    reserveBytes,
    guard: guardOf(host, pause),
    onProgress: reportProgress,
  })
  if ('obstacle' in outcome.pause) return { ...live, ...outcome }
  const overlays = separate.map((to) => ({ path: joinPath(volume.path, to), to }))
  return {
    database,
    writtenBytes: outcome.writtenBytes,
    pause: { ...outcome.pause, liveFolders: separate.slice(0, 5).map((path) => path.slice(0, 400)) },
    folder: { path: copy, isReadOnly: true, overlays },
  }
}
