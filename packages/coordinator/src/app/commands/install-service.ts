import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { refuseCommand } from './arguments.ts'

/**
 * Installs the release in a folder (from npm or an archive) as a systemd service by running its installer
 * script. Returns the installer's exit code.
 */
export const installService = (folder: string, args: readonly string[]): number => {
  const installer = join(folder, 'install-coordinator.sh')
  if (!existsSync(installer)) refuseCommand(`there is no installer in ${folder}: build a release first`)
  // After a global npm install, the `node` binary is added to the folder when root first runs the program. If
  // it is missing, this process isn't root.
  if (!existsSync(join(folder, 'node'))) refuseCommand('this needs root: sudo drover-coordinator install')
  return spawnSync('sh', [installer, ...args], { stdio: 'inherit' }).status ?? 1
}
