import { unescapeOctal } from '@drover/protocol/systems'
import { isInsideFolder } from './leftovers.ts'
import { DROVER_FILE_HEADER } from './unit.ts'

const isMountPointOf = (point: string, folder: string): boolean =>
  point !== '/' && (folder === point || isInsideFolder(folder, point))

/** Returns a mount point that /etc/fstab has for a folder, and that isn't mounted. */
export const findMissingMount = (
  fstab: string,
  mounts: readonly string[],
  folder: string,
): string | undefined =>
  fstab
    .split('\n')
    .filter((line) => !line.trimStart().startsWith('#'))
    .map((line) => unescapeOctal(line.trim().split(/\s+/)[1] ?? '').replace(/(?<=.)\/$/, ''))
    .find((point) => point.startsWith('/') && isMountPointOf(point, folder) && !mounts.includes(point))

const escapeSystemdSpecifiers = (path: string): string => path.replaceAll('%', '%%')

/**
 * Renders the drop-in that makes k3s wait for the mounts of its folders, given as real paths. systemd can't
 * wait for a disk that was mounted by hand, so `AssertPathIsMountPoint` keeps k3s from starting with an empty
 * folder when that disk is missing.
 */
export const renderMountDropIn = (folders: readonly string[], mounts: readonly string[]): string => {
  const points = new Set(mounts.filter((point) => folders.some((folder) => isMountPointOf(point, folder))))
  return [
    DROVER_FILE_HEADER,
    '[Unit]',
    ...folders.map((folder) => `RequiresMountsFor=${escapeSystemdSpecifiers(folder)}`),
    ...[...points].map((point) => `AssertPathIsMountPoint=${escapeSystemdSpecifiers(point)}`),
    '',
  ].join('\n')
}
