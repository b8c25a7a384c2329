import { copyFileSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { addMachine } from './recovery-events.ts'
import { runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { HOUR, MINUTE } from './specs.ts'

const volumeOf = ({ world }: ModelSite) => world.k3s.edge.volume
const type = (site: ModelSite, line: string) => site.cli(...line.split(' '))
const machineOf = (site: ModelSite, name: string) => site.world.machines.find((one) => one.name === name)
const hasK3s = (site: ModelSite, name: string): boolean => machineOf(site, name)?.facts.k3s !== null
const runStateOf = (site: ModelSite) => site.state.runs.get('edge')?.state.kind
const isDraining = ({ state, world }: ModelSite): boolean =>
  world.k3s.edge.nodes['edge-2']?.cordoned === false &&
  state.orders.where('cluster', 'edge').some(({ kind, endedAt }) => kind === 'node.drain' && endedAt === null)

/** Writes the spec of `edge` without its agent, which has the volume. */
const dropAgent = (site: ModelSite, edit = (text: string) => text): string =>
  site.writeSpec('edge', edit(site.specOf('edge', { change: 100 }).replace(/^agents:.*\n/m, '')))

const tickUntil = async (site: ModelSite, isSo: () => boolean): Promise<void> => {
  for (let ticks = 0; ticks < 200 && !isSo(); ticks += 1) await site.tick()
  expect(isSo()).toBe(true)
}

const outcomeOf = (site: ModelSite) => {
  const { node, isStopped } = volumeOf(site)
  return { node, isStopped, losses: site.losses, hasLeft: !hasK3s(site, 'edge-2'), run: runStateOf(site) }
}
const MOVED = { node: 'edge-1', isStopped: false, losses: [], hasLeft: true, run: 'done' }

describe('a healthy host with a volume leaves its cluster', () => {
  let template: ModelSite
  beforeAll(async () => {
    template = await ModelSite.createTemplate()
  }, 120_000)
  afterAll(() => template.removeTemplate())

  const onSite = async (inspect: (site: ModelSite) => Promise<unknown>) =>
    expect(await runSequence(template, [], inspect)).toBeNull()

  it('the plan names the move, and its run moves the volume before the drain', () =>
    onSite(async (site) => {
      const { code, out } = await type(site, `apply -f ${dropAgent(site)} --yes --wait`)
      expect(code).toBe(0)
      expect(out).toMatch(/bind shop\/data[^]*drain edge-2[^]*shop\/data will move from edge-2 to edge-1/)
      expect(out).not.toMatch(/is deleted there|loses the writes/)
      expect(outcomeOf(site)).toEqual(MOVED)
      expect(site.state.clusters.get('edge')?.resolved.evacuation).toBeUndefined()
    }))

  it('the volume also moves with volumeBackups: false', () =>
    onSite(async (site) => {
      const spec = dropAgent(site, (text) => text.replace(/^volumeBackups:.*/m, 'volumeBackups: false'))
      await type(site, `apply -f ${spec} --yes --wait`)
      expect(outcomeOf(site)).toEqual(MOVED)
    }))

  it("the plan doesn't warn of the folder that a volume has left behind", () =>
    onSite(async (site) => {
      await type(site, 'volume move edge --from edge-2 --wait')
      expect((await type(site, `apply -f ${dropAgent(site)} --yes --wait`)).out).not.toContain('shop/data')
      expect(outcomeOf(site)).toEqual(MOVED)
    }))

  it('the volume moves to a host that joins in the same plan, if its pod fits nowhere else', () =>
    onSite(async (site) => {
      volumeOf(site).unfit = ['edge-1']
      const { name } = await addMachine(site, 'edge', 'agent')
      await type(site, 'label host edge-2 role=none --overwrite')
      const { out } = await type(site, 'apply edge --yes --wait')
      expect(out).toContain(`shop/data will move from edge-2 to ${name}`)
      expect(out).toMatch(
        /start the k3s agent[^]*send the files[^]*Approved[^]*start the k3s agent[^]*send the files/,
      )
      expect(outcomeOf(site)).toEqual({ ...MOVED, node: name })
    }))

  it("is refused if the volume can't move, until the claim is named", () =>
    onSite(async (site) => {
      volumeOf(site).unfit = ['edge-1']
      const line = `apply -f ${dropAgent(site)} --yes --wait`
      const refused = await type(site, `${line} --discard-claims shop/other`)
      expect(refused.code).toBe(3)
      expect(refused.out).toMatch(/shop\/data can't move: its pods fit on no[^]*--discard-claims shop\/data/)
      expect(hasK3s(site, 'edge-2')).toBe(true)
      site.namedLosses.add('shop/data')
      const { code, out } = await type(site, `${line} --discard-claims shop/data`)
      expect(out).toContain('the data of shop/data is deleted')
      expect([code, site.losses]).toEqual([0, ['shop/data']])
    }))

  it('a claim that arrives during the drain is moved before the wipe', () =>
    onSite(async (site) => {
      volumeOf(site).node = 'edge-1'
      await type(site, `apply -f ${dropAgent(site)} --yes`)
      await tickUntil(site, () => isDraining(site))
      volumeOf(site).node = 'edge-2'
      await site.pass(HOUR)
      expect(outcomeOf(site)).toEqual(MOVED)
    }))

  it("the run stops before the wipe if a later claim can't move, and a retry continues it", () =>
    onSite(async (site) => {
      volumeOf(site).node = 'edge-1'
      await type(site, `apply -f ${dropAgent(site)} --yes`)
      Object.assign(volumeOf(site), { node: 'edge-2', unfit: ['edge-1'] })
      await site.pass(5 * MINUTE)
      expect((await type(site, 'status edge')).out).toContain('drover apply edge --discard-claims shop/data')
      expect([runStateOf(site), hasK3s(site, 'edge-2')]).toEqual(['asking', true])
      volumeOf(site).unfit = []
      await type(site, `retry ${site.state.runs.get('edge')?.id ?? ''}`)
      await site.pass(HOUR)
      expect(outcomeOf(site)).toEqual(MOVED)
    }))

  it("the old copy stays while the moved pod isn't ready", () =>
    onSite(async (site) => {
      volumeOf(site).failsOn = ['edge-1']
      const { code, out, err } = await type(site, `apply -f ${dropAgent(site)} --yes --wait`)
      expect(out + err).toContain('their old copies stay while no pod')
      expect([code, volumeOf(site).node, hasK3s(site, 'edge-2')]).toEqual([3, 'edge-1', true])
      expect((await type(site, 'status edge')).out).not.toContain('still has an earlier volume')
      volumeOf(site).failsOn = []
    }))

  it('a coordinator that restarts while the workload is stopped finishes the move', () =>
    onSite(async (site) => {
      await type(site, `apply -f ${dropAgent(site)} --yes`)
      await tickUntil(site, () => volumeOf(site).isStopped)
      await site.restartWith(async () => undefined)
      await site.pass(HOUR)
      expect(outcomeOf(site)).toEqual(MOVED)
    }))

  it('a cancelled run starts the workload where it was, and another plan moves it', () =>
    onSite(async (site) => {
      await type(site, `apply -f ${dropAgent(site)} --yes`)
      await tickUntil(site, () => volumeOf(site).isStopped)
      await type(site, `cancel ${site.state.runs.get('edge')?.id ?? ''}`)
      await site.pass(2 * MINUTE)
      expect(volumeOf(site)).toMatchObject({ node: 'edge-2', isStopped: false })
      await type(site, 'apply edge --yes --wait')
      expect(outcomeOf(site)).toEqual(MOVED)
    }))

  it("a cluster's deletion moves nothing off a host that was leaving", async () => {
    const site = await template.copy()
    onTestFinished(() => site.remove())
    await type(site, `apply -f ${dropAgent(site)} --yes`)
    await type(site, `cancel ${site.state.runs.get('edge')?.id ?? ''}`)
    const { out } = await type(site, 'delete cluster edge --confirm edge --wait')
    expect(out).not.toContain('send the files')
    expect([hasK3s(site, 'edge-2'), site.state.clusters.has('edge')]).toEqual([false, false])
  })

  it("a folder's rollout moves the volume too", () =>
    onSite(async (site) => {
      const folder = mkdtempSync(join(site.folder, 'specs-'))
      copyFileSync(dropAgent(site), join(folder, 'edge.yaml'))
      await type(site, `apply -f ${folder} --yes`)
      await site.pass(HOUR)
      expect(outcomeOf(site)).toEqual(MOVED)
    }))
})
