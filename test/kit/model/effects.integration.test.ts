import { formatMessage, type Message } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { boot, type Machine } from './machine.ts'
import { addMachine } from './recovery-events.ts'
import { runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { FIRST_VERSION, HOUR, MINUTE, nextPatchOf } from './specs.ts'

const type = (site: ModelSite, line: string) => site.cli(...line.split(' '))
const machineOf = (site: ModelSite, name: string) =>
  site.world.machines.find((one) => one.name === name) as Machine
const runOf = (site: ModelSite, cluster = 'edge') => site.state.runs.get(cluster)
const hasOrder = ({ state }: ModelSite, kind: string): boolean =>
  state.orders.where('cluster', 'edge').some((order) => order.kind === kind && order.endedAt === null)

const tickUntil = async (site: ModelSite, isSo: () => boolean): Promise<void> => {
  for (let ticks = 0; ticks < 200 && !isSo(); ticks += 1) await site.tick()
  expect(isSo()).toBe(true)
}

const writeSpec = (site: ModelSite, cluster: 'edge' | 'home', edit: (text: string) => string): string =>
  site.writeSpec(cluster, edit(site.specOf(cluster, { change: 100 })))
const withoutAgent = (text: string): string => text.replace(/^agents:.*\n/m, '')
const withPort = (text: string): string =>
  text.replace('expose: [', 'expose: [{ ports: [8080], to: anyone }, ')

const approve = (site: ModelSite, { json }: Awaited<ReturnType<ModelSite['api']>>) =>
  site.api(`POST /api/v1/forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })

describe("a plan's effects", { timeout: 120_000 }, () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()), 120_000)
  afterAll(() => template.removeTemplate())

  const onSite = async (inspect: (site: ModelSite) => Promise<unknown>) =>
    expect(await runSequence(template, [], inspect)).toBeNull()

  /** For stories that don't end with two healthy clusters. */
  const onCopy = async (inspect: (site: ModelSite) => Promise<unknown>) => {
    const site = await template.copy()
    await inspect(site).finally(() => site.remove())
  }

  it('name the rest of a stopped upgrade, in the plan, the history and the audit log of another change', () =>
    onSite(async (site) => {
      const next = nextPatchOf(FIRST_VERSION)
      site.world.upstream.newest = next
      const upgraded = (text: string) =>
        text
          .replace(FIRST_VERSION, next)
          .replace(/^upgrade:.*\n/m, '')
          .replace(/^osUpdates:.*\n/m, '')
      const behind = () => site.membersOf('home').filter(({ facts }) => facts.k3s?.runs !== next)
      await type(site, `apply -f ${writeSpec(site, 'home', upgraded)} --yes`)
      await tickUntil(site, () => behind().length === 2)
      await type(site, `cancel ${String(runOf(site, 'home')?.id)}`)
      await site.settle()
      const names = behind().map(({ name }) => name)
      const upgrade = `upgrades k3s from ${FIRST_VERSION} to ${next} on ${names.join(', ')}`

      const spec = writeSpec(site, 'home', (text) => withPort(upgraded(text)))
      const { out } = await type(site, `apply -f ${spec} --yes --wait`)
      expect(out).toContain(`This plan\n  - ${upgrade}\n  - opens TCP 8080 to anyone on home-`)
      expect(behind()).toEqual([])
      const plan = String(runOf(site, 'home')?.planId)
      expect(await site.peek('describe', 'plan', plan)).toContain(upgrade)
      expect(await site.peek('get', 'plans')).toContain(upgrade)
      expect((await site.api('GET /api/v1/log')).text).toContain(upgrade)
      expect((await site.api(`GET /api/v1/forecasts/${plan}/outline`)).json).toMatchObject({
        before: { version: FIRST_VERSION },
        after: { version: next },
      })
    }))

  it('name a stopped removal in the plan of another change', () =>
    onSite(async (site) => {
      await type(site, `apply -f ${writeSpec(site, 'edge', withoutAgent)} --yes`)
      await tickUntil(site, () => hasOrder(site, 'volume.backup'))
      await type(site, `cancel ${String(runOf(site)?.id)}`)
      await site.settle()
      const spec = writeSpec(site, 'edge', (text) => withPort(withoutAgent(text)))
      expect((await type(site, `apply -f ${spec} --yes --wait`)).out).toContain(
        `This plan
  - removes edge-2
  - wipes edge-2 after moving every volume away
  - moves shop/data from edge-2 to edge-1
  - stops the pods that use shop/data for a while
  - opens TCP 8080 to anyone on edge-1
`,
      )
    }))

  it("name a snapshot's time, and each backup that goes with it", () =>
    onSite(async (site) => {
      await type(site, 'snapshot create edge')
      await site.pass(HOUR)
      const name = [...machineOf(site, 'edge-1').snapshots.keys()].find((one) => one.startsWith('sched'))
      const { json } = await site.api(`POST /api/v1/clusters/edge/snapshots/${String(name)}/deletion`)
      expect((json['does'] as Message[]).map(formatMessage)).toEqual([
        expect.stringMatching(/^deletes snapshot sched-\S+ of 2026-\d\d-\d\d \d\d:\d\d UTC$/),
        expect.stringMatching(/^deletes its backup on the coordinator.* and (?:edge|home)-\d$/),
      ])
      await type(site, `discard ${String(json['id'])}`)
    }))

  it("give the time of a restore's backup, whose age is that of when the plan is read", () =>
    onSite(async (site) => {
      await type(site, 'volume backup edge shop/data')
      await site.pass(HOUR)
      const { out } = await site.runCli(['volume', 'restore', 'edge', 'shop/data'], { isTerminal: false })
      const [id = ''] = /fc-\w+/.exec(out) ?? []
      expect(out).toMatch(/replaces the data of shop\/data with a backup of 2026-\S+ \d\d:\d\d UTC/)
      expect(out).toMatch(/gets its data of (?:60 min|1 h) ago/)
      await site.pass(10 * HOUR)
      expect(await site.peek('describe', 'plan', id)).toContain('gets its data of 11 h ago')
      await type(site, `discard ${id}`)
    }))

  it("make a deletion's plan out of date once the cluster has a claim that it doesn't name", () =>
    onCopy(async (site) => {
      const { volume } = site.world.k3s.edge
      volume.node = 'nowhere'
      await site.tick()
      const early = await site.api('POST /api/v1/clusters/edge/deletion', { confirm: 'edge' })
      await site.pass(3 * HOUR)
      volume.node = 'edge-2'
      await site.tick()
      expect((await approve(site, early)).json).toMatchObject({
        code: 'forecast.stale',
        message: 'this plan now also deletes the data of shop/data',
      })
      const late = await site.api('POST /api/v1/clusters/edge/deletion', { confirm: 'edge' })
      expect(late.json['effects']).toContainEqual({
        kind: 'delete-volume',
        harm: 'destroys',
        name: 'shop/data',
      })
      expect((await approve(site, late)).status).toBe(201)
      await tickUntil(site, () => !site.state.clusters.has('edge'))
    }))

  it('stop a deletion that has waited for a host, if a claim was created meanwhile', () =>
    onCopy(async (site) => {
      const { volume } = site.world.k3s.edge
      volume.node = 'nowhere'
      machineOf(site, 'edge-2').power = 'off'
      await site.pass(5 * MINUTE)
      await type(site, 'delete cluster edge --confirm edge')
      await site.pass(5 * MINUTE)
      volume.node = 'edge-1'
      boot(machineOf(site, 'edge-2'), site.now)
      await site.tick()
      await type(site, `retry ${String(runOf(site)?.id)}`)
      await site.pass(5 * MINUTE)
      expect(site.losses).toEqual([])
      const status = await site.peek('status', 'edge')
      expect(status).toContain('it now also deletes the data of shop/data')
      expect(status).toContain(`drover cancel ${String(runOf(site)?.id)}`)
    }))

  it("fail a move whose new host is replaced, and the status's advice ends it", () =>
    onSite(async (site) => {
      const target = await addMachine(site, 'edge', 'agent')
      await type(site, 'apply edge --yes --wait')
      await type(site, `volume move edge shop/data --onto ${target.name}`)
      const { id } = runOf(site) ?? {}
      await tickUntil(site, () => hasOrder(site, 'volume.restore'))
      target.power = 'lost'
      await site.pass(10 * MINUTE)
      expect((await type(site, `replace host ${target.name} --shrink --yes --wait`)).code).toBe(0)
      await site.pass(HOUR)
      expect((await site.api(`GET /api/v1/runs/${String(id)}`)).json).toMatchObject({
        state: 'failed',
        said: { code: 'run.undelivered' },
        continueWith: `drover cancel ${String(id)}`,
      })
      expect(site.world.k3s.edge.volume).toMatchObject({ node: 'edge-2', isStopped: false })
    }))

  it.each([
    ['in the same run', false],
    ['in an earlier run', true],
  ])("wipe a host only while its volume's new copy is seen, after a move %s", (_, hasMoved) =>
    onSite(async (site) => {
      const { volume, obstacles } = site.world.k3s.edge
      const target = await addMachine(site, 'edge', 'agent')
      await type(site, 'apply edge --yes --wait')
      // Without a pod, no workload's readiness holds the wipe back.
      Object.assign(volume, { unfit: ['edge-1'], failsOn: ['edge-2'] })
      if (hasMoved) await type(site, `volume move edge shop/data --onto ${target.name} --wait`)
      obstacles.add('drains')
      await type(site, 'label host edge-2 role=none --overwrite')
      await type(site, 'apply edge --yes')
      await tickUntil(site, () => hasOrder(site, 'node.drain'))
      expect(volume.node).toBe(target.name)
      target.power = 'off'
      obstacles.clear()
      await site.pass(5 * MINUTE)
      expect(machineOf(site, 'edge-2').facts.k3s).not.toBeNull()
      expect(await site.peek('status', 'edge')).toContain('edge-2 keeps the old copy of shop/data')

      boot(target, site.now)
      await site.pass(5 * MINUTE)
      expect([machineOf(site, 'edge-2').facts.k3s, runOf(site)?.state.kind]).toEqual([null, 'done'])
    }),
  )
})
