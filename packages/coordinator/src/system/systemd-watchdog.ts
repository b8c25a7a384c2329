import { execFile } from 'node:child_process'

/** An event loop that is blocked for this long counts as hung. */
const WATCHDOG_TIMEOUT_MS = 180_000

/**
 * Enables and feeds the systemd watchdog, which restarts the process if its event loop blocks for three
 * minutes; does nothing outside systemd. Call it after startup, which may have to migrate a large database.
 * It runs `systemd-notify` because Node has no Unix datagram sockets.
 */
export const startSystemdWatchdog = (env: Readonly<Record<string, string | undefined>>): (() => void) => {
  if (env['NOTIFY_SOCKET'] === undefined) return () => undefined
  const feed = (): void => {
    // Errors are ignored: if systemd-notify is missing or refused, the process just runs without a watchdog.
    execFile(
      'systemd-notify',
      [`WATCHDOG_USEC=${String(WATCHDOG_TIMEOUT_MS * 1000)}`, 'WATCHDOG=1'],
      () => undefined,
    )
  }
  feed()
  const timer = setInterval(feed, WATCHDOG_TIMEOUT_MS / 4)
  return () => clearInterval(timer)
}
