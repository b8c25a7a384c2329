import { DroverError } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import type { HostProcess } from '../../host/kernel.ts'
import { poll } from '../../host/poll.ts'

const POLL = { intervalMs: 2_000, retries: 45 } as const

/** dnf is a Python program, so it is recognized only in Drover's own unit. */
const isInstalling = ({ exe, cgroup, contained }: HostProcess): boolean =>
  contained !== true &&
  (/\/(?:dpkg|rpm|dnf5)$/.test(exe) ||
    (cgroup.includes('drover-packages') && /\/(?:apt-get|[\w-]*python[\d.]*)$/.test(exe)))

/** Waits until no package is being installed, because a shutdown would interrupt that. Throws after 90 s. */
export const awaitIdlePackageManager = async (
  host: HostReader,
  reportProgress: (detail: string) => void,
): Promise<void> => {
  const busy = await poll<string | null>(host, { ...POLL, until: (found) => found === null }, async () => {
    const found = (await host.kernel.processes()).find(isInstalling)
    if (found === undefined) return null
    const process = `process ${String(found.pid)} (${found.exe})`
    reportProgress(`waiting for ${process}, which is installing packages`)
    return process
  })
  if (busy !== null)
    throw new DroverError(
      'packages.locked',
      `the host wasn't rebooted, because ${busy} is installing packages`,
    )
}
