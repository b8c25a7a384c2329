import { join } from 'node:path'
import { manifestPath, ADDON_OS_PACKAGES, packagesMarkerPath, RunResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createLocalAptRepo } from './drover/local-apt-repo.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const PACKAGES = ADDON_OS_PACKAGES.longhorn.packages['apt-get']
const SPEC = `cluster: home
k3s: { version: VERSION, origin: cache }
servers: { names: [one] }
addons: [{ name: longhorn }]
`

describe.skipIf(skipOrFail())('installing the packages that Longhorn needs', () => {
  let site: Site
  let one: Host
  const has = async (path: string): Promise<boolean> => (await one.exec(['test', '-e', path])).code === 0
  const status = async (): Promise<string> => (await site.drover(['status', 'home'])).stdout

  beforeAll(async () => {
    site = await openSite({ name: 'packages', hosts: { one: 'server' } })
    one = site.lab.host('one')
  })
  afterAll(() => site.close())

  test("`drover apply` reports the OS packages that it can't install, and doesn't deploy Longhorn", async () => {
    const { stdout, stderr } = await site.drover(
      ['apply', '-f', site.spec('home', SPEC), '--yes', '--wait'],
      { timeoutMs: 300_000 },
    )
    expect(`${stdout}${stderr}`.replaceAll(/\s+/g, ' ')).toContain(
      "couldn't install open-iscsi, nfs-common, cryptsetup-bin, dmsetup",
    )
    expect(await has(manifestPath('longhorn'))).toBe(false)
  })

  test("installing Longhorn's OS packages completes after a power cut interrupts dpkg", async () => {
    await createLocalAptRepo(one, join(site.adminDir, 'debs'), PACKAGES)
    const [stopped] = await listResources(site, 'runs', RunResponseSchema)
    await site.must(['retry', stopped?.id ?? ''])
    await until('dpkg to be at it', async () => (await has('/usr/sbin/mount.nfs')) || null, {
      limitMs: 180_000,
      saw: status,
    })
    await one.powerCut()
    await one.boot()
    await until('Longhorn to be given to k3s', async () => (await has(manifestPath('longhorn'))) || null, {
      limitMs: 300_000,
      everyMs: 1_000,
      saw: status,
    })
    expect(
      await one.must(`dpkg-query -W -f '\${db:Status-Abbrev}' ${PACKAGES.join(' ')}; dpkg --audit`),
    ).toMatch(/^ii ii ii ii\s*$/)
    expect(
      await one.must(`systemctl is-enabled iscsid; tail -n 1 ${packagesMarkerPath('longhorn')}`),
    ).toMatch(/^enabled\niscsi_tcp\s*$/)
    expect(await one.must('cat /etc/iscsi/initiatorname.iscsi')).toMatch(/^InitiatorName=iqn\./m)
  })
})
