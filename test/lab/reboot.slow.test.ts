import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { EtcdResponseSchema, RunResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { longestGap } from '../../bench/ha/gaps.ts'
import { startApiProbe } from '../../bench/ha/start-probe.ts'
import { waitUntilHealthy } from './drover/health.ts'
import { readBootCount, readCordonedNodes } from './drover/maintenance-lab.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SERVERS = ['one', 'two', 'three'] as const
const ALL = [...SERVERS, 'four', 'five'] as const
const LONG = { timeoutMs: 900_000 }

const SPEC = `cluster: home
k3s: { version: VERSION, origin: cache }
servers: { names: [${SERVERS.join(', ')}] }
agents: { names: [four, five] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

describe.skipIf(skipOrFail())('rebooting three servers and two agents', () => {
  let site: Site
  let kubeconfig = ''
  const bootCounts = (): readonly number[] => ALL.map((name) => readBootCount(site.lab.host(name)))
  const cordoned = (): Promise<readonly string[]> => readCordonedNodes(site.lab.host('one'))

  beforeAll(async () => {
    site = await openSite({
      name: 'reboot',
      hosts: { one: 'server', two: 'server', three: 'server', four: 'worker', five: 'worker' },
    })
    await site.must(['apply', '-f', site.spec('home', SPEC), '--yes', '--wait'], LONG)
    kubeconfig = join(site.adminDir, 'home.kubeconfig')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'home']), { mode: 0o600 })
  }, 900_000)
  afterAll(() => site.close())

  test('every host reboots once, one at a time, while writes continue and a drained Node stays cordoned', async () => {
    await site.must(['drain', 'five', '--yes', '--wait'], LONG)
    const etcd = EtcdResponseSchema.parse(
      JSON.parse(await site.must(['get', 'members', 'home', '-o', 'json'])),
    )
    const before = bootCounts()
    const probes = SERVERS.map((name) =>
      startApiProbe(site, site.lab.host(name), { kubeconfig, mode: 'write', keeps: true }),
    )
    try {
      await until('a write through each server', () => probes.every(({ times }) => times.length > 0) || null)
      const json = await site.must(['reboot', 'home', '--yes', '--wait', '-o', 'json'], LONG)
      const ended = Date.now()
      const { run } = z.object({ run: RunResponseSchema }).parse(JSON.parse(json))
      const reboots = run.orders
        .filter(({ kind }) => kind === 'host.reboot')
        .toSorted((a, b) => a.createdAt - b.createdAt)
      const writes = probes.flatMap(({ times }) => times)
      process.stdout.write(
        `reboot of 3 + 2: ${String(Math.round((ended - run.startedAt) / 1000))} s, ${String(writes.length)} writes, longest gap ${String(longestGap(writes, ended))} ms\n`,
      )
      expect(bootCounts()).toEqual(before.map((count) => count + 1))
      expect(reboots.map(({ host }) => host).slice(2)).toEqual([
        etcd.members.find(({ leader }) => leader)?.host,
        'five',
        'four',
      ])
      for (const [index, { createdAt, endedAt }] of reboots.entries()) {
        expect(createdAt).toBeGreaterThan(reboots[index - 1]?.endedAt ?? 0)
        expect(writes.some((at) => at > createdAt && at < (endedAt ?? 0))).toBe(true)
      }
    } finally {
      for (const probe of probes) probe.stop()
    }
    expect(await cordoned()).toEqual(['five'])
    await waitUntilHealthy(site)
    expect(await site.must(['status'])).toMatch(/^home is healthy[^]*^five .* cordoned /m)
    await site.must(['uncordon', 'five', '--wait'], LONG)
    expect(await cordoned()).toEqual([])
    expect(readFileSync(join(site.adminDir, 'coordinator.log'), 'utf8')).not.toContain('planning failed')
  })

  test("a host's VETO stops the run without leaving a cordon, and the run continues once it is lifted", async () => {
    const four = site.lab.host('four')
    const before = readBootCount(four)
    await four.writeFile('/etc/drover/VETO', '')
    const refused = await site.drover(['reboot', 'four', '--yes', '--wait'], LONG)
    expect([refused.code, refused.stderr]).toEqual([3, expect.stringContaining('/etc/drover/VETO')])
    await until('an uncordoned Node', async () => (await cordoned()).length === 0 || null)
    expect(readBootCount(four)).toBe(before)
    await four.must('rm /etc/drover/VETO')
    const [run] = await listResources(site, 'runs', RunResponseSchema)
    await site.must(['retry', run?.id ?? '', '--wait'], LONG)
    expect([readBootCount(four), await cordoned()]).toEqual([before + 1, []])
  })
})
