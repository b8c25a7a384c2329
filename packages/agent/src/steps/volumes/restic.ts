import type { StepKind } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import { parseJsonAs } from '../../core/json.ts'
import { describeProgress, type ResticLine, ResticLineSchema } from '../../core/volumes/restic-output.ts'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import { type RepositoryAccess, RESTIC_PROGRAM, RESTIC_ROOT, type ResticCommand } from '../../host/restic.ts'
import { coordinatorSources, downloadVerified } from '../shared/download.ts'
import type { StepContext } from '../shared/step.ts'

type Context = Pick<StepContext<StepKind>, 'settings' | 'secrets' | 'reportProgress'>
export type ResticContext = Context & { readonly params: { readonly restic: string } }

/**
 * The minimum disk space that restic must leave free. It is small because a backup writes only restic's
 * cache, and is most needed when the disk is nearly full.
 */
const MIN_RESERVE_BYTES = 128 * MIB
/** The share of the disk that a restore must leave free, because k3s evicts pods when less is free. */
const RESERVED_SHARE_OF_DISK = 0.05

export const accessOf = ({ settings: { coordinators, pin }, secrets }: Context): RepositoryAccess => ({
  coordinators,
  pin,
  ticket: secrets['ticket'] ?? '',
})

export const installRestic = async (
  host: HostWriter,
  { params, settings, reportProgress }: ResticContext,
) => {
  if ((await host.files.sha256(RESTIC_PROGRAM)) === params.restic) return
  const to = joinPath(RESTIC_ROOT, 'download')
  await host.files.makeFolder(RESTIC_ROOT, 0o700)
  await host.files.remove(to)
  const wanted = { sha256: params.restic, releaseName: 'restic', maxBytes: 256 * MIB }
  await downloadVerified(host, coordinatorSources(settings, params.restic), { wanted, to, reportProgress })
  await host.files.setMode(to, 0o700)
  await host.files.rename(to, RESTIC_PROGRAM)
}

/** Installs the restic that the order names, and runs it. */
export const runRestic = async (
  host: HostWriter,
  context: ResticContext,
  command: Omit<ResticCommand, 'access' | 'password' | 'reserveBytes'>,
): Promise<void> => {
  await installRestic(host, context)
  const { folder } = command
  const reserved =
    folder?.isReadOnly === false ? RESERVED_SHARE_OF_DISK * (await host.files.diskBytes(folder.path)) : 0
  await host.restic.run({
    ...command,
    access: accessOf(context),
    password: context.secrets['repository-password'] ?? '',
    reserveBytes: Math.max(MIN_RESERVE_BYTES, reserved),
  })
}

/** Returns a reader of restic's JSON output that reports its progress, and passes on the other lines. */
export const readOutput =
  ({ reportProgress }: Context, onLine: (line: ResticLine) => void = () => undefined) =>
  (text: string): void => {
    const line = parseJsonAs(ResticLineSchema, text)
    if (line?.message_type === 'status') reportProgress(describeProgress(line))
    else if (line !== null) onLine(line)
  }

export type Restore = {
  /** The arguments that select the snapshot. */
  readonly from: readonly string[]
  readonly into: AbsolutePath
  /** A mounted volume that takes the place of the folder `volume`. */
  readonly mount?: AbsolutePath
  /** The paths to restore, if not all. They aren't patterns. */
  readonly only?: readonly string[]
}

/** Restores a snapshot to the folder `volume` in `into`, and reads each file back to compare it. */
export const restoreSnapshot = (
  host: HostWriter,
  context: ResticContext,
  { from, into, mount, only }: Restore,
): Promise<void> =>
  runRestic(host, context, {
    args: [
      'restore',
      ...from,
      '--json',
      '--target',
      '/volume',
      '--sparse',
      '--verify',
      // restic would remove a label that the backup lacks, which SELinux refuses. The kubelet sets it anyway.
      '--exclude-xattr=security.selinux',
      ...(only ?? []).map((path) => `--include=${path.replaceAll(/[\\*?[\]]/g, String.raw`\$&`)}`),
    ],
    folder: { path: into, isReadOnly: false, ...(mount && { overlays: [{ path: mount, to: 'volume' }] }) },
    isLowPriority: only !== undefined,
    to: readOutput(context),
  })
