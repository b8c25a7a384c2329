import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readBootCount, readCordonedNodes } from './drover/maintenance-lab.ts'
import { createHomeCluster, openRecoveryLab, type RecoveryLab, runOn } from './drover/recovery-story.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { publishDebs, useLocalAptSuites } from './steps/package-repositories.ts'
import { until } from './until.ts'

const clockIn = (hours: number): string =>
  new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16)

describe.skipIf(skipOrFail())('OS updates of a cluster, with real apt', () => {
  let site: RecoveryLab
  let one: Host
  let two: Host
  const k3sPid = (): Promise<string> => one.must('systemctl show -p MainPID --value k3s')
  /** The rows of `get os-updates`, without the cluster and the time. */
  const results = async (): Promise<readonly string[]> =>
    [...(await one.must('drover get os-updates home')).matchAll(/^(\w+) .* ago +(.*)$/gm)]
      .map(([, host = '', rest = '']) => `${host} ${rest.replaceAll(/ +/g, ' ')}`)
      .toSorted()

  beforeAll(async () => {
    site = await openRecoveryLab('os-window', ['one', 'two'])
    one = site.lab.host('one')
    two = site.lab.host('two')
    for (const host of [one, two]) {
      await useLocalAptSuites(host, ['lab', 'lab-security'])
      await publishDebs(host, [{ name: 'tool', version: 1 }])
      await host.must('apt-get update; apt-get install -y tool')
    }
    await createHomeCluster(site)
  }, 900_000)
  afterAll(() => site.close())

  test('a package that fails on the server stops the run before the agent, and a retry finishes it', async () => {
    await publishDebs(one, [{ name: 'tool', version: 2, postinst: 'test -e /root/repaired' }])
    await publishDebs(two, [{ name: 'tool', version: 2 }])
    const { code, stdout, stderr } = await one.sh('drover upgrade os home --yes --wait', {
      timeoutMs: 200_000,
    })
    const retry = /drover retry run-\w+/.exec(stderr)?.[0] ?? ''
    expect([code, stdout + stderr]).toEqual([3, expect.stringContaining('error processing package tool')])
    expect(await one.must('drover get os-updates home')).toMatch(/two +home +never/)
    await runOn(one, `touch /root/repaired; ${retry} --wait`)
    expect(await results()).toEqual(['one all 1 - tool', 'two all 1 - tool'])
  })

  test('in the window, Drover installs security updates and reboots only the host that needs it', async () => {
    const boots = readBootCount(two)
    const pid = await k3sPid()
    const update = { name: 'tool', version: 3, suite: 'lab-security' } as const
    await publishDebs(one, [update])
    await publishDebs(two, [{ ...update, postinst: 'touch /run/reboot-required' }])
    const policy = `upgrade: { window: '${clockIn(-1)}-${clockIn(1)}' }\nosUpdates: { install: security, reboot: if-needed }\n`
    await one.writeFile('/root/home.yaml', `${await one.readFile('/root/home.yaml')}${policy}`)
    await runOn(one, 'drover apply -f home.yaml --yes --wait')
    const waiting = {
      limitMs: 240_000,
      everyMs: 2_000,
      saw: async () => (await one.sh('drover status home; drover get events')).stdout,
    }
    await until('the reboot', () => readBootCount(two) > boots || null, waiting)
    await until(
      'a healthy cluster',
      async () => (await one.sh('drover status home')).stdout.includes('home is healthy') || null,
      waiting,
    )
    expect(await results()).toEqual(['one security 1 - tool', 'two security 1 - tool'])
    expect([await k3sPid(), await readCordonedNodes(one)]).toEqual([pid, []])
  })
})
