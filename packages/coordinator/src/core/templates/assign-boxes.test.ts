import type { HostId } from '@drover/protocol'
import { hasLabels } from '@drover/protocol/summary'
import { seededRandom } from '@drover/test/kit/builders/random.ts'
import { expect, it } from 'vitest'
import { assignBoxes, type BoxHost } from './assign-boxes.ts'
import { revisionForNewCluster } from './template.ts'

const TEMPLATES = [
  { name: 'shops', select: { role: 'shop' }, cluster: 'shop-${label:id}', placeholders: ['${label:id}'] },
  { name: 'north', select: { zone: 'north' }, cluster: 'shop-${label:id}', placeholders: ['${label:id}'] },
]
const LABELS = [
  ['role', 'shop'],
  ['zone', 'north'],
  ['id', '1'],
  ['id', '2'],
  ['id', '3'],
  ['id', 'B_d'],
] as const

it('in 300 seeded histories, only creates a cluster on a free, admitted host of one template, and moves one only to its only template', () => {
  let created = 0
  for (let seed = 1; seed <= 300; seed += 1) {
    const random = seededRandom(seed)
    const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)] as T
    const hosts = Array.from({ length: 5 }, (_, at) => ({
      id: `h-${String(at)}` as HostId,
      name: `box-${String(at)}`,
      labels: {} as Record<string, string>,
      isAdmitted: false,
      cluster: null as BoxHost['cluster'],
    }))
    const serverOf = (name: string) => hosts.find(({ cluster }) => cluster?.name === name)?.name ?? null
    for (let step = 0; step < 60; step += 1) {
      const host = pick(hosts)
      const [key, value] = pick(LABELS)
      pick([
        () => (host.labels = { ...host.labels, [key]: value }),
        () => (host.labels = { ...host.labels, [key]: value }),
        () => (host.labels = Object.fromEntries(Object.entries(host.labels).filter(([one]) => one !== key))),
        () => (host.isAdmitted = host.cluster === null),
      ])()
      const template = pick(TEMPLATES)
      const usable = assignBoxes({ template, hosts, selectors: TEMPLATES, serverOf }).filter(
        ({ obstacle }) => obstacle === null,
      )
      const broken = usable.filter(({ host: { cluster: own, labels, isAdmitted }, cluster }) =>
        own === null
          ? !isAdmitted ||
            serverOf(cluster ?? '') !== null ||
            TEMPLATES.filter(({ select }) => hasLabels(labels, select)).length !== 1
          : (own.template !== template.name &&
              TEMPLATES.filter(({ select }) => hasLabels(labels, select)).length !== 1) ||
            own.name !== cluster ||
            !hasLabels(labels, template.select),
      )
      expect({ seed, step, broken }).toEqual({ seed, step, broken: [] })
      expect(new Set(usable.map(({ cluster }) => cluster)).size).toBe(usable.length)
      for (const box of usable.filter((one) => one.host.cluster === null)) {
        const cluster = { name: box.cluster, template: template.name, server: box.host.id, hostCount: 1 }
        expect(box.cluster).toMatch(/^shop-\d$/)
        Object.assign(box.host, { cluster, isAdmitted: false })
        created += 1
      }
    }
  }
  expect(created).toBeGreaterThan(300)
})

it.each([
  ['running', { state: 'starting' }, 1],
  ['running', { state: 'done' }, 2],
  ['running', { state: 'done', baseline: ['DNSAvailable'] }, 1],
  ['stopped', { state: 'done' }, 1],
  ['paused', { state: 'done' }, 1],
  ['cancelled', { state: 'done' }, 1],
  ['postponed', { state: 'done' }, 1],
] as const)('a %s rollout with the item %j gives new clusters revision %i', (state, item, revision) => {
  const record = { current: { revision: 2 }, proven: { revision: 1 } }
  const rollout = { state, message: null, items: [item] }
  expect(revisionForNewCluster(record as never, rollout as never)?.revision).toBe(revision)
})
