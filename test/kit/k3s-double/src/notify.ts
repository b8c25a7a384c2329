import { spawnSync } from 'node:child_process'

/**
 * Notifies systemd that the unit is ready. `systemd-notify` runs as root, so it may notify on behalf of its
 * parent, the unit's main process.
 */
export function notifyReady(env: Readonly<Record<string, string | undefined>>): void {
  if (env['NOTIFY_SOCKET'] === undefined || env['NOTIFY_SOCKET'] === '') return
  spawnSync('systemd-notify', ['--ready'], { stdio: 'inherit' })
}
