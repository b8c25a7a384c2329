import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const OWN = ['step-ord-a-1', 'command-1-a', 'packages', 'packages-2', 'drill', 'k3s-reset-2'].map(
  (name) => `drover-${name}`,
)
const UNITS = [...OWN, 'bystander']
const deployed = (path: string): Buffer => readFileSync(new URL(`../../deploy/${path}`, import.meta.url))

describe.skipIf(skipOrFail())("Debian's needrestart in automatic mode", () => {
  let lab: Lab
  let host: Host

  /** Replaces the program of all units, as an update does. Returns the units that needrestart restarts. */
  const restartedByUpdate = async (): Promise<readonly string[]> => {
    const invocations = async (): Promise<readonly string[]> =>
      (await host.must(`systemctl show -p InvocationID --value ${UNITS.join(' ')}`)).trim().split(/\s+/)
    await host.must(`systemctl restart ${UNITS.join(' ')}`)
    const before = await invocations()
    await host.must('rm /usr/bin/nap; cp /bin/sleep /usr/bin/nap; needrestart -l -r a', {
      timeoutMs: 300_000,
    })
    const after = await invocations()
    return UNITS.filter((_, at) => before[at] !== after[at])
  }

  beforeAll(async () => {
    const hosts = [{ name: 'one', installed: ['needrestart'] }]
    lab = await openLab({ name: `needrestart-${String(process.pid)}`, hosts })
    host = lab.host('one')
    await host.writeFile('/etc/systemd/system/drover-agent.service', deployed('systemd/drover-agent.service'))
    await host.writeFile('/opt/drover/current/install.sh', deployed('install.sh'))
    await host.writeFile('/opt/drover/current/node', '#!/bin/sh\nexec sleep infinity\n', 0o755)
    await host.writeFile('/etc/drover/agent.json', '{}')
    await host.must(`systemctl daemon-reload; cp /bin/sleep /usr/bin/nap
for unit in ${UNITS.join(' ')}; do systemd-run --quiet --service-type=exec --unit=$unit nap infinity; done`)
  })
  afterAll(() => lab.close())

  test("it restarts Drover's transient units as long as a veto keeps the exclusion from being written", async () => {
    await host.must('touch /etc/drover/VETO; systemctl start drover-agent; rm /etc/drover/VETO')
    expect(await restartedByUpdate()).toEqual(UNITS)
  })

  test('once the Drover agent has started, it restarts only other services', async () => {
    await host.must('systemctl restart drover-agent')
    expect(await restartedByUpdate()).toEqual(['bystander'])
  })

  test('uninstalling the Drover agent removes the exclusion', async () => {
    await host.must(`systemctl stop ${OWN.join(' ')}; sh /opt/drover/current/install.sh --uninstall`)
    expect(await host.must('ls /etc/needrestart/conf.d')).not.toContain('drover')
  })
})
