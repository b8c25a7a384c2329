import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Step } from './draw.ts'
import type { Machine } from './machine.ts'
import { runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { MINUTE } from './specs.ts'

describe('a recovery', { timeout: 120_000 }, () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()), 120_000)
  afterAll(() => template.removeTemplate())

  it.each(['edge 0', 'edge 1', 'home 1'])(
    'only records the reinstall of %s if a restored database has missed it',
    async (member) => {
      const [cluster, index] = member.split(' ')
      const name = `${cluster}-${String(Number(index) + 1)}`
      const steps = ['backup edge', `reinstall ${member}`, 'wait edge', 'restore edge', 'wait edge'] as Step[]
      const broken = await runSequence(template, steps, async (site) => {
        const successor = site.world.machines.at(-1) as Machine
        const snapshot = () => [successor.starts, site.losses.length, site.world.k3s.edge.volume.generation]
        const before = snapshot()
        expect(await site.peek('status', cluster)).toContain(`run \`drover replace host ${name}\``)
        await site.must('replace', 'host', name, '--yes')
        await site.pass(10 * MINUTE)
        expect(snapshot()).toEqual(before)
        expect(site.state.hosts.get(successor.id)?.name).toBe(name)
        expect(await site.peek('status', cluster)).toContain(`${cluster} is healthy`)
      })
      expect(broken).toBeNull()
    },
  )
})
