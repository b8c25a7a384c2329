import type { TemplateResponse } from '@drover/protocol/templates'
import { expect, it } from 'vitest'
import type { ManyClusters } from '../../kit/coordinator/many-clusters.ts'
import {
  applyTemplate,
  createShops,
  hostOf,
  must,
  pass,
  revisionsOf,
  SHOP_TEMPLATE,
} from '../../kit/coordinator/template-fleet.ts'
import { crashing } from '../../kit/coordinator/use-health.ts'

const LONG = { timeout: 120_000 }
const WATCHED = `${SHOP_TEMPLATE}applicationHealth: true\n`
const withPods = (count: number, more = ''): string =>
  `${WATCHED}options: { kubelet-arg: [max-pods=${String(count)}] }\n${more}`

const setBroken = (fleet: ManyClusters, cluster: string, ...workloads: readonly string[]): void =>
  void (fleet.site(cluster).host.applications = workloads.map((name) => crashing(name)))

const settle = async (fleet: ManyClusters): Promise<void> => {
  for (let minutes = 0; minutes < 15; minutes += 1) await fleet.step(60_000)
  await pass(fleet, 20)
  // A scripted host that has no cluster sends its inventory only when it connects.
  const free = fleet.sites.filter(({ name }) => !fleet.coordinator.context.state.clusters.has(name))
  for (const { name } of free) await fleet.connect(name)
}

/** Revision 2 reaches two shops and breaks them later. The third is closed meanwhile, and the fourth is new. */
const breakTwoShopsLate = async (): Promise<ManyClusters> => {
  const fleet = await createShops(4, { admitted: 3, text: WATCHED })
  await fleet.disconnect('edge-3')
  await fleet.step(60_000)
  expect(await applyTemplate(fleet, withPods(50), '--wait')).toMatchObject({ code: 0 })
  for (const cluster of ['edge-1', 'edge-2']) setBroken(fleet, cluster, 'shop/till')
  await settle(fleet)
  await fleet.connect('edge-3')
  await must(fleet, 'approve', 'host', hostOf(4))
  await settle(fleet)
  expect(await revisionsOf(fleet)).toEqual([2, 2, 1, null])
  return fleet
}

it(
  'a setting that has broken boxes reaches no other, also in a later revision, until an admin approves',
  LONG,
  async () => {
    const fleet = await breakTwoShopsLate()
    expect((await must(fleet, 'describe', 'template', 'shops')).out.replaceAll(/\s+/g, ' ')).toMatch(
      /options.kubelet-arg.* edge-1, edge-2 .*Deployment shop\/till.*drover approve template shops/,
    )
    await applyTemplate(fleet, withPods(50, 'drills: false\n'))
    await fleet.restart()
    await settle(fleet)
    expect(await revisionsOf(fleet)).toEqual([3, 3, 1, null])
    expect((await must(fleet, 'approve', 'template', 'shops')).out).toContain('edge-1, edge-2 no longer')
    await settle(fleet)
    expect(await revisionsOf(fleet)).toEqual([3, 3, 3, 3])
  },
)

it('a fix reaches the broken boxes, and the others', LONG, async () => {
  const fleet = await breakTwoShopsLate()
  await applyTemplate(fleet, withPods(60))
  await settle(fleet)
  expect(await revisionsOf(fleet)).toEqual([3, 3, 3, 3])
})

it(
  'a workload that was broken before blocks nothing, even if the change begins to watch it',
  LONG,
  async () => {
    const fleet = await createShops(3, { admitted: 2 })
    for (const cluster of ['edge-1', 'edge-2']) setBroken(fleet, cluster, 'shop/old')
    await settle(fleet)
    for (const count of [50, 60])
      expect(await applyTemplate(fleet, withPods(count), '--wait')).toMatchObject({ code: 0 })
    await must(fleet, 'approve', 'host', hostOf(3))
    await settle(fleet)
    expect(await revisionsOf(fleet)).toEqual([3, 3, 3])
  },
)

it("a workload that was broken before doesn't excuse another that the change breaks", LONG, async () => {
  const fleet = await createShops(2, { text: WATCHED })
  for (const cluster of ['edge-1', 'edge-2']) {
    setBroken(fleet, cluster, 'shop/old')
    fleet.site(cluster).host.script = ({ kind }) => {
      if (kind === 'k3s.start') setBroken(fleet, cluster, 'shop/old', 'shop/till')
      return null
    }
  }
  await settle(fleet)
  const { code, out, err } = await applyTemplate(fleet, withPods(50), '--wait')
  expect([code, out + err]).toEqual([1, expect.stringContaining('shop/till')])
  expect(await revisionsOf(fleet)).toEqual([2, 1])
})

it('a setting after which its canary went silent reaches no other box until that is back', LONG, async () => {
  const fleet = await createShops(3, { text: WATCHED })
  await applyTemplate(fleet, withPods(50))
  while (!(await revisionsOf(fleet)).includes(2)) await fleet.step(1_000)
  await fleet.disconnect('edge-1')
  await settle(fleet)
  await applyTemplate(fleet, withPods(50, 'drills: false\n'))
  await settle(fleet)
  expect(await revisionsOf(fleet)).toEqual([2, 1, 1])
  const { out } = await must(fleet, 'describe', 'template', 'shops', '-o', 'json')
  const { conditions } = JSON.parse(out) as TemplateResponse
  expect(conditions).toContainEqual(expect.objectContaining({ type: 'ClustersCurrent', status: 'False' }))
  expect(JSON.stringify(conditions)).toContain('on edge-1: no contact since then')
  await fleet.connect('edge-1')
  await settle(fleet)
  await settle(fleet)
  expect(await revisionsOf(fleet)).toEqual([3, 3, 3])
})
