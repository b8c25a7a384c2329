import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { manifestPath, ADDON_OS_PACKAGES, packagesMarkerPath, RunResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { runCommand } from './command.ts'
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

/**
 * Lab hosts can't reach a mirror. This downloads the missing packages with this machine's apt and sets them
 * up as a local repository on the host.
 */
const createLocalAptRepo = async (host: Host, folder: string): Promise<void> => {
  mkdirSync(join(folder, 'partial'), { recursive: true })
  const asHost = [
    `-oDir::State::status=${host.root}/var/lib/dpkg/status`,
    `-oDir::Cache=${folder}`,
    `-oDir::Cache::archives=${folder}`,
  ]
  expect(
    await runCommand(
      ['apt-get', ...asHost, 'install', '-y', '--download-only', '--no-install-recommends', ...PACKAGES],
      { timeoutMs: 300_000 },
    ),
  ).toMatchObject({ code: 0 })
  const entries: string[] = []
  for (const [at, name] of readdirSync(folder)
    .filter((one) => one.endsWith('.deb'))
    .entries()) {
    const [bytes, file] = [readFileSync(join(folder, name)), `${String(at)}.deb`]
    const { stdout } = await runCommand(['dpkg-deb', '--field', join(folder, name)])
    await host.writeFile(`/srv/debs/${file}`, bytes)
    entries.push(
      `${stdout}Filename: ./${file}\nSize: ${String(bytes.length)}\nSHA256: ${createHash('sha256').update(bytes).digest('hex')}\n`,
    )
  }
  await host.writeFile('/srv/debs/Packages', entries.join('\n'))
  await host.writeFile('/etc/apt/sources.list', 'deb [trusted=yes] file:/srv/debs ./\n')
}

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
    await createLocalAptRepo(one, join(site.adminDir, 'debs'))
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
