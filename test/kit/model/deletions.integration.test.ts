import { readFileSync, writeFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ACTIONS } from './actions.ts'
import { fleetLayout } from './fleet-events.ts'
import { boot } from './machine.ts'
import { noDecisions } from './promises.ts'
import { ModelSite } from './site.ts'
import { HOUR, MINUTE } from './specs.ts'
import { emptyMemory } from './turn.ts'

const addon = (...names: readonly string[]): string => {
  const objects = names.map((name) => `{ apiVersion: v1, kind: Namespace, metadata: { name: ${name} } }`)
  return `addons: [{ name: stock, manifest: "${objects.join('\\n---\\n')}" }]\n`
}

describe("an add-on that is newer than the coordinator's restored database", { timeout: 300_000 }, () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()), 120_000)
  afterAll(() => template.removeTemplate())

  it.each([
    ['an address move keeps an added one', { older: '', event: 'lease', origin: 'follow-addresses' }],
    ['a repair keeps a changed one', { older: addon('a'), event: 'repair', origin: 'repair' }],
  ] as const)('%s, and the newest spec ends the alert', async (_, { older, event, origin }) => {
    const site = await template.copy()
    const turn = {
      site,
      decisions: noDecisions(),
      memory: emptyMemory(),
      cluster: 'home',
      member: 1,
    } as const
    const apply = (addons: string): Promise<string> =>
      site.must(
        'apply',
        '-f',
        site.writeSpec('home', site.specOf('home', { change: 100 }) + addons),
        '--yes',
        '--wait',
      )
    const stockOf = (): unknown => site.membersOf('home')[0]?.facts.manifests['stock']?.sha256
    try {
      if (older !== '') await apply(older)
      await ACTIONS.backup(turn)
      await apply(addon('a', 'b'))
      const newest = stockOf()
      // Drover agents before 0.42.0 report no revision, which would hold the run.
      for (const machine of site.world.machines) machine.applied = undefined
      await ACTIONS.restore(turn)
      await ACTIONS[event](turn)
      await site.pass(20 * MINUTE)
      expect(site.state.runs.get('home')).toMatchObject({ origin, state: { kind: 'done' } })
      expect(stockOf()).toBe(newest)
      const { out } = await site.cli('status', 'home')
      expect(out).toContain('a version of add-on stock that the stored spec lacks')
      expect(out).not.toContain('drover apply home')
      expect(await site.hasAlert('home')).toBe(true)
      const stored = site.writeSpec('home', site.specOf('home', { change: 100 }) + older)
      expect((await site.cli('plan', '-f', stored)).out).toContain(
        'This deletes the objects that only that version has',
      )

      expect(await apply(addon('a', 'b'))).not.toContain('This deletes')
      await site.pass(5 * MINUTE)
      expect(site.membersOf('home').map(({ facts }) => facts.manifests['stock']?.sha256)).toEqual([
        newest,
        newest,
        newest,
      ])
      expect((await site.cli('status', 'home')).out).toMatch(/^home is healthy/)
    } finally {
      await site.remove()
    }
  })
})

it('a box keeps a newer add-on that the review of its revision missed', { timeout: 300_000 }, async () => {
  const template = await ModelSite.createTemplate(0, fleetLayout(2, 2))
  const site = await template.copy()
  const turn = {
    site,
    decisions: noDecisions(),
    memory: emptyMemory(),
    cluster: 'shop-1',
    member: 0,
  } as const
  const file = `${site.folder}/shops.yaml`
  const older = readFileSync(file, 'utf8')
  const newest = older.replace('addons: [', `${addon('a').slice(0, -2)}, `)
  const apply = async (text: string): Promise<void> => {
    writeFileSync(file, text)
    await site.must('apply', '-f', file, '--yes')
    await site.pass(HOUR)
  }
  const [box] = site.siteOf('shop-2').machines
  try {
    await ACTIONS.backup(turn)
    await apply(newest)
    box.power = 'off'
    await ACTIONS.restore(turn)
    await site.pass(10 * MINUTE)
    await apply(older.replace('max-pods=100', 'max-pods=101'))
    boot(box, site.now)
    await site.pass(HOUR)
    expect(Object.keys(box.facts.manifests)).toContain('stock')
    expect((await site.cli('describe', 'template', 'shops')).out).toContain(
      'could delete objects of add-on stock',
    )
    await apply(newest)
    expect((await site.cli('status', 'shop-2')).out).toMatch(/^shop-2 is healthy/)
  } finally {
    await site.remove()
    template.removeTemplate()
  }
})
