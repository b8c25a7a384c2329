import type { HostReader } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'

const CHECK_INTERVAL_MS = 100

/**
 * Creates the pause for a loop that waits for k3s's unit. Asking systemd starts a process, and takes CPU from
 * the starting k3s. So the loop asks rarely, and this pause ends early once the unit has touched its marker
 * file, which it does just before it becomes active.
 */
export const createPauseUntilReady = async (host: HostReader): Promise<Pick<HostReader, 'pause'>> => {
  const touchedAt = async (): Promise<number | undefined> =>
    (await host.files.stat(HOST_PATHS.wasActive))?.modifiedMs
  const before = await touchedAt()
  let shortPauses = 3
  return {
    pause: async (ms) => {
      const options = { intervalMs: CHECK_INTERVAL_MS, retries: ms / CHECK_INTERVAL_MS - 1 }
      const isTouched = await poll(
        host,
        options,
        async () => shortPauses > 0 && (await touchedAt()) !== before,
      )
      if (isTouched) shortPauses -= 1
      await host.pause(CHECK_INTERVAL_MS)
    },
  }
}
