import { expect, it } from 'vitest'
import type { CollectorContext } from '../collector.ts'
import { readStuckCharts } from './cluster.ts'

const NOW = Date.parse('2026-12-20T03:00:00Z')
const toolsOf = (answer: object | null): CollectorContext =>
  ({ now: () => NOW, host: { kube: { get: async () => answer } } }) as unknown as CollectorContext

/** Returns a Job object that started the given number of minutes ago. */
const job = (name: string, minutes: number, status: object = {}): object => ({
  metadata: { name, namespace: 'kube-system' },
  status: { startTime: new Date(NOW - minutes * 60_000).toISOString().replace('.000', ''), ...status },
})

it("lists charts whose install job hasn't succeeded within ten minutes", async () => {
  const items = [
    job('helm-install-traefik-crd', 90, { succeeded: 1, completionTime: '2026-12-20T02:00:00Z' }),
    job('helm-install-traefik', 11, { active: 1, ready: 0 }),
    job('helm-install-shop', 3, { active: 1 }),
    job('helm-install-old', 900, { failed: 1001, conditions: [{ type: 'Failed', status: 'True' }] }),
    job('helm-delete-other', 900, { active: 1 }),
    { metadata: { name: 'helm-install-new' } },
  ]
  const body = JSON.stringify({ kind: 'JobList', items })
  expect(await readStuckCharts(toolsOf({ status: 200, body }))).toEqual(['traefik', 'old'])
})

it("returns null when the Helm jobs can't be listed", async () => {
  expect(await readStuckCharts(toolsOf(null))).toBeNull()
  expect(await readStuckCharts(toolsOf({ status: 403, body: '{}' }))).toBeNull()
})
