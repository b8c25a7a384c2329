import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { Step } from './draw.ts'
import { checkSeed, createFleetTemplate, runSequence } from './sequences.ts'
import type { ModelSite } from './site.ts'
import { cancelChange, changeTemplate } from './fleet-events.ts'
import { HOUR } from './specs.ts'
import { emptyMemory } from './turn.ts'

describe("a template's fleet", { timeout: 600_000 }, () => {
  let template: ModelSite
  beforeAll(async () => void (template = await createFleetTemplate()), 120_000)
  afterAll(() => template.removeTemplate())

  it('the repair of a canary names the cancelled revision that it would install', async () => {
    const site = await template.copy()
    onTestFinished(() => site.remove())
    const scope = { site, memory: emptyMemory() }
    site.siteOf('shop-1').k3s.badChanges.add(scope.memory.counter + 1)
    await changeTemplate(scope, 'good')
    await site.pass(HOUR)
    await cancelChange(scope)
    expect((await site.cli('plan', 'shop-1')).out).toContain('  - applies revision 2 of the template shops\n')
  })

  it.each<[string, Step[]]>([
    ["a new box doesn't wait for a rollout that has stopped", ['admit shop-5 0', 'bad-revision shop-1 0']],
    [
      "a bad revision's canary doesn't stop the rollout before it",
      [
        'close-others shop-3',
        'good-revision shop-3',
        'afternoon shop-3',
        'open-all shop-3 5',
        'bad-revision shop-1 3',
        'cancel-revision shop-1',
      ],
    ],
    [
      'a box that was off since its admission gets the last of several revisions',
      [
        'close shop-5 4',
        'hand-over shop-5 2',
        'admit shop-5 4',
        'same-revision shop-5 3',
        'night shop-3 2',
        'good-revision shop-3 2',
      ],
    ],
    [
      'a box that went off at the start of its installation gets the revision of the next day',
      ['admit shop-4 1', 'unplug shop-4 3', 'night shop-1 5', 'good-revision shop-1 4'],
    ],
    [
      "a new box doesn't lose an add-on whose hand-over never finished its rollout",
      [
        'admit shop-1 0',
        'hand-over shop-1 5',
        'next-wave shop-1 1',
        'same-revision shop-1 4',
        'hand-over shop-6 3',
        'bad-revision shop-5 4',
      ],
    ],
    [
      "an add-on's entry can't be removed while a box is in the middle of its hand-over",
      ['close shop-2 1', 'hand-over shop-2 0', 'afternoon shop-2 5', 'open shop-2 1', 'hand-over shop-3 3'],
    ],
    [
      'a canary that was repaired just before a restart fails the next bad revision',
      [
        'bad-revision shop-2 2',
        'afternoon shop-2 0',
        'close-others shop-1 3',
        'hand-over shop-1 2',
        'admit shop-1 3',
        'restart shop-1 5',
        'bad-revision shop-3 1',
      ],
    ],
    [
      'a bad revision that is applied again, after its canary was unhealthy anyway, gets a healthy canary too',
      [
        'admit shop-3 2',
        'admit shop-3 5',
        'afternoon shop-3 3',
        'close-others shop-4 3',
        'bad-revision shop-4 1',
        'afternoon shop-4 5',
        'cancel-revision shop-4 0',
        'night shop-4 0',
        'open shop-4 0',
        'line-down shop-3 2',
        'bad-revision shop-3 5',
        'admit shop-3 4',
        'same-revision shop-3 5',
      ],
    ],
    [
      'a revision that breaks boxes at their next boot reaches no box that turns up later',
      [
        'close shop-3',
        'late-revision shop-1',
        'afternoon shop-1',
        'reboot-open shop-1',
        'open-all shop-1',
        'admit shop-1',
      ],
    ],
  ])('%s', async (_, steps) => {
    expect(await runSequence(template, steps)).toBeNull()
  })

  it('a random sequence breaks no promise', async () => {
    expect(await checkSeed(template, 406)).toBeNull()
  })
})
