import { formatMessage } from '@drover/protocol'
import {
  advanceSecondsUntil,
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  runStateOf,
} from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost, enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { planFindingsOf, useBackups } from '@drover/test/kit/coordinator/use-backups.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { backupKey } from '../../store/backups/backups.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const { takeSnapshot, dropSnapshots, advanceSeconds, api, live } = useBackups(fixture)
const hosts = (...names: readonly string[]): ScriptedHost[] =>
  fixture.site.hosts.filter(({ name }) => names.includes(name))
const restore = (body: object) => api('POST /api/v1/clusters/home/restoration', { snapshot: null, ...body })
const minutesLater = (minutes: number): number => {
  fixture.coordinator.clock.advance(minutes * 60_000)
  return fixture.coordinator.clock.now()
}
const lose = async (...names: readonly string[]): Promise<void> => {
  for (const host of hosts(...names)) await disconnectHost(fixture.coordinator, host)
  minutesLater(1)
  await advanceSeconds(1)
}
const shared = { at: 0 }

beforeEach(async () => {
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
  shared.at = minutesLater(1)
  takeSnapshot('shared', hosts('node-1', 'node-3', 'node-4'))
  await advanceSeconds(3)
})

describe('restore --latest with three servers', () => {
  it("restore --latest shows its snapshot's age, and why it skipped each newer one and how to use it", async () => {
    takeSnapshot('unconfirmed', hosts('node-1'), minutesLater(10))
    await advanceSeconds(3)
    for (const host of hosts('node-3')) host.script = () => ({ code: 'copy.unreached' })
    takeSnapshot('stranded', hosts('node-3'), minutesLater(10))
    await advanceSeconds(1)
    await lose('node-3', 'node-4')
    const without = ['node-3', 'node-4']
    const text = planFindingsOf(await restore({ without }))
      .map(formatMessage)
      .join('\n')
    expect(text).toContain('snapshot shared is 21 min old')
    expect(text).toMatch(
      /snapshot unconfirmed .* by only one server.* drover restore home --snapshot unconfirmed --without node-3 node-4$/m,
    )
    expect(text).toMatch(
      /snapshot stranded .* only on node-3.* bring node-3 back and run drover restore home --snapshot stranded --without node-4$/m,
    )
    expect((await restore({ snapshot: 'unconfirmed', without })).status).toBe(201)
    expect((await restore({ snapshot: 'stranded', without })).status).toBe(404)
  })

  it('restore --latest picks the same snapshot that the web page and the metrics show', async () => {
    takeSnapshot('unconfirmed', hosts('node-1'), minutesLater(3))
    await advanceSeconds(3)
    expect(planFindingsOf(await restore({}))).toContainEqual({
      code: 'finding.restore-age',
      args: expect.objectContaining({ snapshot: 'shared' }) as unknown,
    })
    expect(await live()).toMatchObject({ restorePoint: shared.at })
    expect((await api('GET /metrics')).text).toContain(
      `drover_restore_point_timestamp_seconds{cluster="home"} ${String(shared.at / 1000)}`,
    )
  })

  it("uses another server's snapshot of the same name when the first server's is degraded", async () => {
    takeSnapshot('newer', hosts('node-1', 'node-3'), minutesLater(3))
    for (const host of hosts('node-1')) {
      const { stamp = (one) => one } = host
      host.stamp = (one) => ({ ...stamp(one), ...(one.name === 'newer' ? { grade: 'degraded' } : {}) })
    }
    await advanceSeconds(1)
    expect(
      planFindingsOf(await restore({}))
        .map(formatMessage)
        .join('\n'),
    ).toMatch(/snapshot newer is .*node-3 has the snapshot/s)
  })

  it('with all servers lost, the newest backup is the restore point, whichever server uploaded it', async () => {
    const at = minutesLater(3)
    takeSnapshot('newer', hosts('node-1', 'node-3'), at)
    for (const host of hosts('node-1')) {
      const { stamp = (one) => one } = host
      host.stamp = (one) => ({ ...stamp(one), ...(one.name === 'newer' ? { sha256: 'b'.repeat(64) } : {}) })
      host.script = () => ({ code: 'copy.unreached' })
    }
    await advanceSeconds(4)
    await lose('node-1', 'node-3', 'node-4')
    expect(await live()).toMatchObject({ restorePoint: at, backupAt: at })
  })

  describe('after the restore of an older snapshot', () => {
    const chosen = async (): Promise<unknown> =>
      planFindingsOf(await restore({})).find(({ code }) => code === 'finding.restore-age')?.args['snapshot']
    const forget = (name: string): void => {
      for (const host of fixture.site.hosts) dropSnapshots(host, name)
      const { backups } = fixture.coordinator.context.state
      ;(backups as Map<string, unknown>).delete(backupKey('home', name))
    }

    beforeEach(async () => {
      takeSnapshot('mistake', hosts('node-1', 'node-3', 'node-4'), minutesLater(3))
      await advanceSeconds(3)
      const at = minutesLater(3)
      for (const host of fixture.site.hosts) {
        const { stamp = (one) => one } = host
        host.stamp = (one) => (one.name === 'restored-2' ? { ...one, at } : stamp(one))
      }
      await fixture.approve(await restore({ snapshot: 'shared' }))
      await fixture.until('done')
      await advanceSeconds(3)
    })

    it("takes the restore's own snapshot, which only one server has", async () => {
      expect(await chosen()).toBe('restored-2')
    })

    it('without that, takes the restored snapshot again, and not the one whose changes were undone', async () => {
      forget('restored-2')
      await advanceSeconds(1)
      expect(await chosen()).toBe('shared')
      expect(
        planFindingsOf(await restore({}))
          .map(formatMessage)
          .join('\n'),
      ).toMatch(/snapshot mistake .* has changes that the restore of snapshot shared has undone/)
    })
  })

  it('a snapshot that only one server reports becomes the restore point once no other server is left', async () => {
    await lose('node-3', 'node-4')
    await fixture.approve(await restore({ without: ['node-3', 'node-4'] }))
    await fixture.until('done')
    const at = minutesLater(3)
    takeSnapshot('later', hosts('node-1'), at)
    await advanceSeconds(1)
    expect(await live()).toMatchObject({ restorePoint: at })
  })
})

it('a restore deletes the Nodes of hosts that are no longer members, and keeps Nodes added by hand', async () => {
  const { coordinator, site } = fixture
  for (const [index, name] of ['left', 'removed'].entries())
    await enrolHost(coordinator, makeScriptedHost({ name, ip: `10.0.0.2${String(index)}` }))
  expect((await api('DELETE /api/v1/hosts/removed')).status).toBe(200)
  site.hosts[0].script = ({ kind }) => {
    if (kind === 'k3s.restore')
      for (const name of ['left', 'removed', 'by-hand'])
        site.nodes[name] = { ready: true, cordoned: false, version: '', ip: '' }
    return null
  }
  await fixture.approve(await restore({}))
  await advanceSecondsUntil(coordinator, site, { until: () => runStateOf(coordinator) === 'done' })
  expect(Object.keys(site.nodes).toSorted()).toEqual(['by-hand', 'node-1', 'node-2', 'node-3', 'node-4'])
})
