import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * The directory that holds one subdirectory per lab. `DROVER_LAB_DIR` overrides it. It must be on ext4 or
 * xfs, because the hosts' overlay layers are stored there.
 */
export const labsRootFolder = (): string => process.env['DROVER_LAB_DIR'] ?? '/var/lib/drover-lab'

/** The directory for root images and lock files. `DROVER_LAB_CACHE` overrides it. */
export const labCacheFolder = (): string => process.env['DROVER_LAB_CACHE'] ?? '/var/cache/drover-lab'

export const labFolder = (lab: string): string => join(labsRootFolder(), lab)

/** A lab host's directory, which holds its overlay layers, mounted root and console log. */
export const labHostFolder = (lab: string, host: string): string => join(labFolder(lab), 'hosts', host)

/** The mount point of one of a lab's network namespaces (`router`, `admin`, `stranger` or `host-<name>`). */
export const netnsFile = (lab: string, namespace: string): string => join(labFolder(lab), 'net', namespace)

/** The lock file that guards the list of labs and the sysctls they share. */
export const labsLockFile = (): string => join(labCacheFolder(), 'labs.lock')

/**
 * Returns a lab or host name if it is valid, and throws otherwise. The name is used for files, cgroups and
 * hostnames.
 */
export function validateLabName(name: string): string {
  if (/^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$/.test(name)) return name
  throw new Error(`"${name}" is not a name: lower-case letters, digits and dashes, at most 32`)
}

/** Lists the mount points under a directory from /proc/self/mountinfo, most recently mounted first. */
export function mountsUnder(folder: string): string[] {
  const points = readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[4] ?? '')
    .map((point) =>
      point.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8))),
    )
  return points.filter((point) => point === folder || point.startsWith(`${folder}/`)).reverse()
}
