import { expect, it } from 'vitest'
import type { HostReader } from '../../host/host.ts'
import type { HostProcess } from '../../host/kernel.ts'
import { awaitIdlePackageManager } from '../host-reboot.ts'

const UNIT = '/system.slice/drover-packages.service'

/** Waits on a host where a process runs for this many polls. */
const waitFor = (process: Partial<HostProcess>, polls: number): Promise<void> => {
  let left = polls
  const processes = async () => ((left -= 1) < 0 ? [] : [{ pid: 7, parent: 1, cgroup: '/', ...process }])
  const host = { kernel: { processes }, pause: async () => undefined } as unknown as HostReader
  return awaitIdlePackageManager(host, () => undefined)
}

it.each([{ exe: '/usr/bin/dpkg' }, { exe: '/usr/libexec/platform-python3.6', cgroup: UNIT }])(
  'a reboot waits for $exe, and is refused if it keeps running',
  async (process) => {
    await waitFor(process, 10)
    await expect(waitFor(process, Infinity)).rejects.toThrow(`process 7 (${process.exe}) is installing`)
  },
)

it.each([
  { exe: '/usr/bin/dpkg', contained: true as const },
  { exe: '/usr/bin/gpg-agent', cgroup: UNIT },
  { exe: '/usr/bin/python3.11' },
])("a reboot doesn't wait for %j", (process) => expect(waitFor(process, Infinity)).resolves.toBeUndefined())
