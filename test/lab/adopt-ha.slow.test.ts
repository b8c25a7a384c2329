import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { unitInvocationOf } from './drover/upstream-install.ts'
import {
  UNMANAGED_AGENTS,
  installUnmanagedCluster,
  UNMANAGED_SERVERS,
  k3sUnitOf,
} from './drover/unmanaged-cluster.ts'
import { etcdVotersOn } from './drover/etcd-members.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const NAMES = [...UNMANAGED_SERVERS, ...UNMANAGED_AGENTS]

describe.skipIf(skipOrFail())('adopting three servers and two agents installed by different tools', () => {
  let site: Site
  beforeAll(async () => {
    site = await openSite({
      name: 'adopted-ha',
      hosts: Object.fromEntries(NAMES.map((name) => [name, null])),
    })
  })
  afterAll(() => site.close())

  const starts = (): Promise<readonly string[]> =>
    Promise.all(NAMES.map((name) => unitInvocationOf(site.lab.host(name), k3sUnitOf(name))))

  test("adopting and releasing an HA cluster doesn't restart k3s, and later restarts still work", async () => {
    const { lab } = site
    await installUnmanagedCluster(site)
    await Promise.all(NAMES.map((name) => site.join(lab.host(name))))
    await Promise.all(NAMES.map((name) => site.inventory(name)))
    const before = await starts()
    const file = join(site.adminDir, 'mine-spec.yaml')
    const adopt = ['adopt', 'mine', '--from', NAMES.join(','), '-f', file, '--yes', '--wait']
    await site.must(adopt, { timeoutMs: 300_000 })
    expect(await starts()).toEqual(before)
    expect((await site.drover(['apply', '-f', file])).stdout).toContain('Nothing to do')

    const restart = async (): Promise<void> => {
      for (const name of NAMES)
        await lab.host(name).must(`systemctl restart ${k3sUnitOf(name)}`, { timeoutMs: 300_000 })
      await until('all to vote', async () =>
        (await etcdVotersOn(lab.host('one')).catch(() => [])).length === 3 ? true : null,
      )
    }
    await restart()
    expect((await site.drover(['apply', '-f', file])).stdout).toContain('Nothing to do')

    const startsBeforeRelease = await starts()
    await site.must(['release', 'cluster', 'mine', '--yes', '--wait'], { timeoutMs: 300_000 })
    expect(await starts()).toEqual(startsBeforeRelease)
    for (const name of NAMES) {
      const left = await lab
        .host(name)
        .sh(
          'grep -rl Drover /etc/rancher /etc/systemd/system/k3s* /usr/local/bin/*.sh; test -e /var/lib/drover/claim.json',
        )
      expect([name, left.stdout, left.code]).toEqual([name, '', 1])
    }
    await restart()
    expect(await lab.host('one').must('cat /etc/rancher/k3s/config.yaml.d/*.yaml')).not.toContain(
      'disable-snapshots',
    )
  })
})
