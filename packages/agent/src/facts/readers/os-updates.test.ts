import { expect, it } from 'vitest'
import { createHealthHost } from '../../../../../test/kit/resident/health-host.ts'
import { readRebootPending } from './os-updates.ts'

it.each(['/run/reboot-required', '/run/reboot-needed', '/run/ostree/staged-deployment'])(
  '%s makes a reboot pending',
  async (marker) => {
    const { host, write } = createHealthHost()
    expect(await readRebootPending(host)).toBeUndefined()
    write(marker, '')
    expect((await readRebootPending(host))?.reasons).toHaveLength(1)
  },
)
