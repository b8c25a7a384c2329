import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { callApi } from '../kit/coordinator/call-api.ts'
import { A_CHANGE, edgeSpecOf, ManyClusters, rolloutIdIn } from '../kit/coordinator/many-clusters.ts'
import { restartCoordinatorWith } from '../kit/coordinator/restore-backup.ts'
import { kubeconfigRecordsOf } from '../../packages/coordinator/src/fleet/state/kubeconfigs.ts'

describe('what an approval covers', () => {
  let fleet: ManyClusters
  beforeEach(async () => void (fleet = await ManyClusters.create(2)))
  afterEach(() => fleet.coordinator.remove())

  const call = (line: Parameters<typeof callApi>[1], body?: unknown, token = fleet.admin) =>
    callApi(fleet.coordinator, line, { token, body })
  const plan = (spec: string, token?: string) =>
    call('POST /api/v1/clusters/edge-1/forecast', { spec }, token)
  const approve = async ({ json }: Awaited<ReturnType<typeof plan>>, token?: string) =>
    (await call(`POST /api/v1/forecasts/${String(json['id'])}/approve`, { hash: json['hash'] }, token)).status
  const lastRunId = (): string => fleet.coordinator.context.state.runs.get('edge-1')?.id ?? ''

  it('a planner plans a spec or a folder, and changes nothing', async () => {
    const planner = await fleet.coordinator.token('planner')
    fleet.writeSpecs(A_CHANGE)
    expect((await fleet.cli(['plan', '-f', fleet.folder], planner)).out).toContain('edge-2')
    const planned = await plan(edgeSpecOf('edge-1', A_CHANGE), planner)
    expect([planned.status, await approve(planned, planner)]).toEqual([201, 403])
    expect((await fleet.cli(['apply', '-f', fleet.folder, '--yes'], planner)).code).toBe(3)
    expect((await call('PUT /api/v1/clusters/edge-1/secrets/key', { value: 'x' }, planner)).status).toBe(403)
  })

  it.each([
    ['no checksum lists it', false, 403],
    ["the release's checksums list it", true, 201],
  ])("an operator's approval of an imported binary, if %s", async (_, isListed, status) => {
    const operator = await fleet.coordinator.token('operator')
    const file = Buffer.from('#!/bin/sh\n')
    const sha256 = createHash('sha256').update(file).digest('hex')
    const text = isListed ? `${sha256}  k3s\n` : ''
    Object.assign(fleet.coordinator.context.releases, {
      read: async () => ({ url: '', text, failure: null }),
    })
    await callApi(
      fleet.coordinator,
      `PUT /api/v1/artifacts/${sha256}?name=k3s&kind=k3s&version=v1.36.3%2Bk3s1&arch=amd64`,
      {
        token: operator,
        raw: file,
        headers: { 'content-type': 'application/octet-stream' },
      },
    )
    const planned = await plan(edgeSpecOf('edge-1').replace(/^k3s:.*/m, 'k3s: { version: v1.36.3+k3s1 }'))
    expect(planned.text.includes(`operator-person imported (SHA-256 ${sha256})`)).toBe(!isListed)
    expect(await approve(planned, operator)).toBe(status)
  })

  it('the plan that releases a cluster names the personal kubeconfigs that stay valid', async () => {
    const { state, wallTime } = fleet.coordinator.context
    const record = { id: 'kc-1', user: 'anna', token: 't', revokedAt: null, expiresAt: wallTime() + 1e7 }
    kubeconfigRecordsOf(state).set(state.clusters.get('edge-1')?.uid ?? '', [record as never])
    const { out } = await fleet.cli(['release', 'cluster', 'edge-1', '--yes'])
    expect(out.replaceAll(/\s+/g, ' ')).toMatch(/kubeconfigs of anna.*kubectl delete clusterrolebindings/)
  })

  it("a rollout waits for its canary's run while a drain goes first, and finishes with that run", async () => {
    fleet.writeSpecs(A_CHANGE)
    const id = rolloutIdIn(await fleet.apply('--wave-wait', '0'))
    await fleet.until(id, ({ items }) => items[0]?.state === 'running')
    const canary = lastRunId()
    await fleet.cli(['pause', canary])
    await fleet.cli(['drain', 'edge-1-host', '--yes'])
    const drain = lastRunId()
    await fleet.cli(['resume', canary])
    await fleet.step()
    const { state: during, items } = await fleet.until(id, () => true)
    expect([during, items[0]?.run, lastRunId(), fleet.restarted()]).toEqual(['running', canary, drain, []])
    await fleet.cli(['cancel', drain])
    await fleet.until(id, ({ state }) => state === 'done')
    expect(fleet.restarted()).toEqual(['edge-1', 'edge-2'])
  })

  it('after a cancellation, applying a spec that needs no step is still a run, which lets policies act again', async () => {
    const spec = fleet.write(
      'edge-1.yaml',
      edgeSpecOf('edge-1', 'tlsSans: []\nupgrade: { window: 01:00-02:00 }\n'),
    )
    await fleet.cli(['apply', '-f', spec, '--yes'])
    const cancelled = lastRunId()
    await fleet.cli(['cancel', cancelled])
    await restartCoordinatorWith(fleet)
    await fleet.connect('edge-1')
    const { specRuns } = fleet.coordinator.context.state
    expect(specRuns.get('edge-1')).toMatchObject({ id: cancelled, state: { kind: 'cancelled' } })
    await fleet.cli(['apply', 'edge-1', '--yes', '--wait'])
    expect(specRuns.get('edge-1')).toMatchObject({ kind: 'spec', origin: 'user', state: { kind: 'done' } })
  })
})
