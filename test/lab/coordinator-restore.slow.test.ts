import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { CoordinatorRecovery } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const spec = (maxPods: number): string => `cluster: home
k3s: { version: VERSION }
servers: { names: [one] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik], kubelet-arg: [max-pods=${String(maxPods)}] }
`
const LONG_TIMEOUT = { timeoutMs: 600_000 }

describe.skipIf(skipOrFail())('a coordinator whose database is older than its cluster', () => {
  let site: Site
  let rotated = ''
  const file = (name: string): string => join(site.adminDir, name)
  const apply = (maxPods: number) =>
    site.must(['apply', '-f', site.spec('home', spec(maxPods)), '--yes', '--wait'], LONG_TIMEOUT)
  const tokens = () => site.lab.host('one').must('cat /etc/rancher/k3s/drover-*-token')
  /**
   * Stops the coordinator, changes its data directory and starts it again. Returns the recovery report once
   * the host has reported.
   */
  const restartWith = async (change: () => unknown): Promise<CoordinatorRecovery> => {
    await site.killCoordinator()
    await change()
    await site.startCoordinator()
    const reported = async (): Promise<CoordinatorRecovery | null> => {
      const report = JSON.parse(await site.must(['recovery', '-o', 'json'])) as CoordinatorRecovery
      return report.held && report.unreported.length === 0 ? report : null
    }
    return until('the report of the host', reported, { limitMs: 180_000, everyMs: 2000 })
  }
  const restore = (name: string) => restartWith(() => site.coordinatorCli('restore', file(name), '--yes'))

  beforeAll(async () => {
    site = await openSite({ name: 'restored', hosts: { one: 'server' } })
    await site.coordinatorCli('backup', file('before-cluster.db'))
    await apply(101)
    await site.coordinatorCli('backup', file('before-rotation.db'))
    await site.must(['rotate', 'server-token', 'home', '--yes', '--wait'], LONG_TIMEOUT)
    rotated = await tokens()
  }, 1_200_000)
  afterAll(() => site.close())

  test('after the coordinator is restored to before a token rotation, `drover apply` keeps the new token', async () => {
    const { differences } = await restore('before-rotation.db')
    expect(differences).toContainEqual({
      host: 'one',
      what: 'server-token revision',
      backup: 'none',
      now: '1',
    })
    expect(await site.must(['status'])).toContain('drover recovery confirm')
    await until(
      'the tokens',
      async () => !(await site.must(['status', '-o', 'json'])).includes('finding.tokens-') || null,
      { limitMs: 120_000, everyMs: 2000 },
    )
    await apply(102)
    expect(await tokens()).toBe(rotated)
    await site.must(['recovery', 'confirm', '--yes'])
  }, 900_000)

  test('after the coordinator is restored to before a cluster existed, `drover apply` keeps its tokens', async () => {
    expect(await restore('before-cluster.db')).toMatchObject({ unknownClusters: ['home'] })
    await apply(103)
    expect(await tokens()).toBe(rotated)
    await site.must(['recovery', 'confirm', '--yes'])
  }, 900_000)

  test("the coordinator detects from a host's report that its data directory was restored by hand", async () => {
    const dataDir = file('coordinator')
    const copy = file('copy')
    cpSync(dataDir, copy, { recursive: true, filter: (path) => !path.includes('/artifacts/') })
    await site.must(['snapshot', 'create', 'home'], LONG_TIMEOUT)
    const report = await restartWith(() => {
      rmSync(join(dataDir, 'drover.db-wal'), { force: true })
      cpSync(copy, dataDir, { recursive: true })
    })
    expect(report).toMatchObject({ detectedBy: 'one' })
  }, 900_000)
})
