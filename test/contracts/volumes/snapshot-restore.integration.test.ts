import type { StepParams } from '@drover/protocol'
import { beforeEach, expect, it } from 'vitest'
import { volumeStatusesOf } from '../../../packages/coordinator/src/backups/volumes/volume-status.ts'
import { runStateOf, SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import { restartCoordinatorWith } from '../../kit/coordinator/restore-backup.ts'
import { planFindingsOf, useBackups } from '../../kit/coordinator/use-backups.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'

const site = useVolumeSite()
const { fixture, api } = site
const backups = useBackups(fixture)
const MOVED = buildClaim('data', {
  volume: { name: 'pvc-moved', local: { node: 'node-1', path: '/moved' }, restore: 'complete' },
})

const readClaims = async () => {
  fixture.coordinator.clock.advance(1000)
  await api('GET /api/v1/clusters/home/volumes?refresh=true')
}
const takeSnapshot = async (name: string) => {
  await readClaims()
  backups.takeSnapshot(name, [fixture.site.hosts[0]])
  await backups.advanceSeconds(10)
}
const plan = (snapshot: string) => api('POST /api/v1/clusters/home/restoration', { snapshot })
const untilDone = () =>
  site.runUntil(() => {
    fixture.coordinator.clock.advance(100)
    return runStateOf(fixture.coordinator) === 'done'
  })
const restore = async (snapshot: string) => {
  await fixture.approve(await plan(snapshot))
  await untilDone()
}
const rebound = () =>
  fixture.site.hosts[0].ledger.flatMap(({ kind, params }) =>
    kind === 'volume.rebind' ? (params as StepParams<'volume.rebind'>).bindings : [],
  )

beforeEach(async () => {
  site.setClaim(buildClaim('files'))
  await site.apply('')
  await takeSnapshot('manual-before')
  site.setClaim(MOVED)
})

it('a claim keeps the volume that it got after the snapshot, before any other host starts', async () => {
  const planned = await plan('manual-before')
  expect(planFindingsOf(planned)).toContainEqual({
    code: 'finding.volumes-rebound',
    args: { claims: 'shop/data' },
  })
  const kinds = new Map<string, string>()
  site.before = ({ kind, id }) => /rebind|k3s\.start/.test(kind) && kinds.set(id, kind)
  await fixture.approve(planned)
  await untilDone()
  expect([...kinds.values()]).toEqual(['k3s.start', 'volume.rebind', 'k3s.start'])
  expect(rebound()).toMatchObject([
    { claim: { name: 'data' }, volume: 'pvc-moved', node: 'node-1', path: '/moved' },
  ])
})

it('no k3s agent starts, and no snapshot is taken, while a claim still has its older volume', async () => {
  const count = (host: 0 | 1, step: string) =>
    fixture.site.hosts[host].ledger.filter(({ kind }) => kind === step).length
  const counts = () => [count(1, 'k3s.start'), count(0, 'snapshot.take')]
  const before = counts()
  let rounds = 0
  site.hanging = { kind: 'volume.rebind', detail: () => `round ${String((rounds += 1))}` }
  await fixture.approve(await plan('manual-before'))
  await site.runUntil(() => rounds > 30)
  expect(counts()).toEqual(before)
})

it('a snapshot from after the move needs no such step', async () => {
  await takeSnapshot('manual-after')
  await restore('manual-after')
  expect(rebound()).toEqual([])
})

it("the volume is known after the coordinator's restart, and a cancelled restore's older one doesn't replace it", async () => {
  const { json } = await fixture.approve(await plan('manual-before'))
  site.setClaim(buildClaim('data'))
  await readClaims()
  await api(`POST /api/v1/runs/${String(json.id)}/cancel`, {})
  await site.restart(restartCoordinatorWith)
  await readClaims()
  await restore('manual-before')
  expect(rebound()).toMatchObject([{ volume: 'pvc-moved' }])
})

/** Cancels a restore once its server has the snapshot, in which the claim has its older volume. */
const cancelHalfway = async () => {
  const { json } = await fixture.approve(await plan('manual-before'))
  site.before = async ({ kind }) =>
    kind === 'k3s.restore' && (await api(`POST /api/v1/runs/${String(json.id)}/cancel`, {}))
  await site.runUntil(() => fixture.site.hosts[0].facts.claim.incarnation === 2)
  site.before = () => undefined
  site.setClaim(buildClaim('data'))
  await backups.advanceSeconds(5)
  expect([runStateOf(fixture.coordinator), rebound()]).toEqual(['cancelled', []])
}

it('an apply that continues a cancelled restore plans to bind the claim, and does so once', async () => {
  await cancelHalfway()
  await site.restart(restartCoordinatorWith)
  const planned = await fixture.forecast(SMALL_SPEC)
  expect(planned.text).toContain('keep the current volumes of shop/data')
  await fixture.approve(planned)
  await untilDone()
  expect(rebound()).toMatchObject([{ volume: 'pvc-moved' }])
  expect((await fixture.forecast(SMALL_SPEC)).json).toMatchObject({ quiet: true })
})

it('a claim that a cancelled restore has left on its older volume is neither backed up nor moved', async () => {
  await cancelHalfway()
  await readClaims()
  const move = await api('POST /api/v1/clusters/home/volumes/move', { claims: ['shop/data'], onto: 'node-1' })
  expect(move.json.message).toContain('finish it with drover apply home')
  const { state } = fixture.coordinator.context
  const statuses = volumeStatusesOf(state, state.clusters.get('home'), fixture.coordinator.clock.now())
  expect(statuses.map(({ hold }) => hold)).toEqual([
    expect.stringContaining('restore is finished'),
    undefined,
  ])
})

it('a restore that is abandoned before it has happened leaves nothing to bind', async () => {
  const { json } = await fixture.approve(await plan('manual-before'))
  await api(`POST /api/v1/runs/${String(json.id)}/cancel`, {})
  await site.apply('')
  expect([rebound(), fixture.coordinator.context.state.clusters.get('home').resolved.restores]).toEqual([
    [],
    undefined,
  ])
})

it("the restoring server hides the claim's earlier folders until the claim is bound", async () => {
  await restore('manual-before')
  const paramsOf = (step: string) => fixture.site.hosts[0].ledger.find(({ kind }) => kind === step)?.params
  const storage = ['/var/lib/rancher/k3s/storage']
  expect(paramsOf('k3s.restore')).toMatchObject({ hides: { storage, current: ['moved'] } })
  expect(paramsOf('volume.rebind')).toMatchObject({ uncovers: storage })
})

it('a CSI claim keeps the volume that it got after the snapshot', async () => {
  const source = '{"annotations":{},"spec":{"csi":{"driver":"csi.example.com","volumeHandle":"2"}}}'
  const mount = { isShared: false, pod: null }
  site.setClaim(
    buildClaim('files', { volume: { name: 'pvc-new', local: null, mount, source, restore: 'complete' } }),
  )
  await restore('manual-before')
  expect(rebound()).toMatchObject([{ volume: 'pvc-new', source }, { volume: 'pvc-moved' }])
})
