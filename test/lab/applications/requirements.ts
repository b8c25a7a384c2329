import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathWithSlowLaneTools } from '../../../scripts/test/slow-lane-tools.ts'
import { hasPostgres } from '../../kit/postgres/server.ts'
import { findRestic } from '../../kit/restic.ts'

const IMAGES = [
  'coredns',
  'klipper-helm',
  'klipper-lb',
  'local-path-provisioner',
  'metrics-server',
  'traefik',
]

const hasImageArchive = (name: string): boolean => existsSync(join(process.env['K3S_IMAGES'] ?? '', name))

/** Returns the path of a Helm 4, or null. Earlier versions don't use server-side apply. */
export const findHelm = (): string | null =>
  pathWithSlowLaneTools()
    .split(':')
    .map((folder) => join(folder, 'helm'))
    .filter((path) => existsSync(path))
    .find((path) => spawnSync(path, ['version', '--short'], { encoding: 'utf8' }).stdout.startsWith('v4')) ??
  null

/**
 * Says what this machine lacks to run and back up the applications, or returns null. `disabled` names the
 * components of k3s that the test turns off.
 */
export const missingForApplications = (disabled: readonly string[] = []): string | null => {
  const archives = IMAGES.filter((name) => !disabled.includes(name)).map((name) => `${name}.tar`)
  const missing = [
    ...((process.env['K3S_BIN'] ?? '') === '' ? ['K3S_BIN'] : []),
    ...archives.filter((name) => !hasImageArchive(name)).map((name) => `${name} in K3S_IMAGES`),
    ...(hasPostgres ? [] : ["Debian's postgresql"]),
    ...(findHelm() === null ? ['Helm 4'] : []),
    ...(findRestic() === null ? ['restic'] : []),
  ]
  return missing.length === 0 ? null : `needs ${missing.join(', ')}`
}

/** For `skipIf`: prints what is missing. */
export const skipWithoutApplications = (scenario: string, disabled?: readonly string[]): boolean => {
  const missing = missingForApplications(disabled)
  if (missing !== null) process.stdout.write(`${scenario}: skipped, because it ${missing}\n`)
  return missing !== null
}
