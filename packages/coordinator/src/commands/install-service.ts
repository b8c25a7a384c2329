import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DroverError } from '@drover/protocol'

/**
 * Installs the release in a folder (from npm or an archive) as a systemd service by running its installer
 * script. Returns the installer's exit code.
 */
export const installService = (folder: string, args: readonly string[]): number => {
  const installer = join(folder, 'install-coordinator.sh')
  if (!existsSync(installer))
    throw new DroverError('request.invalid', `there is no installer in ${folder}: build a release first`)
  // A missing `node` binary means that this isn't root: after a global npm install, the binary is only added
  // to the folder when root first runs the program.
  if (!existsSync(join(folder, 'node')))
    throw new DroverError('request.invalid', 'this needs root: sudo drover-coordinator install')
  return spawnSync('sh', [installer, ...args], { stdio: 'inherit' }).status ?? 1
}
