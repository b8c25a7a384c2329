import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Step } from './draw.ts'
import { checkSeed, runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { readRuns } from '../../../packages/coordinator/src/store/runs.ts'

/** The shortest sequences that once broke a promise. The slow lane has the rarer ones. */
const LIFE_SEQUENCES: Readonly<Record<string, readonly Step[]>> = {
  'an upgrade that waits for its window holds back neither a drill nor a move': [
    'upgrade home',
    'drill home',
    'lease home 1',
    'hour home',
  ],
  'an agent moves although its upgrade waits for the window': ['upgrade edge', 'lease edge', 'hour edge'],
  'an automatic move to another subnet keeps the admins in': ['router edge', 'hour edge'],
  'a host that boots with a new lease after a shutdown is moved': [
    'shutdown home',
    'lease home 1',
    'power-on home',
    'hour home',
  ],
  'an agent that boots while its server has a new address follows it': [
    'power-cut edge',
    'lease edge 0',
    'power-on edge',
    'hour edge',
  ],
  'an automatic move goes on once a server is back that it has waited for in vain': [
    'lease edge 1',
    'off edge 0',
    'hour edge',
    'on edge 0',
    'hour edge',
    'hour edge',
  ],
  'a host that stays on after a shutdown alerts': ['ignore-poweroff edge', 'shutdown edge', 'hour edge'],
}

describe('where features meet', { timeout: 120_000 }, () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()), 120_000)
  afterAll(() => template.removeTemplate())

  it.each<[string, Step[]]>([
    ['a renewal after a drain', ['apply edge', 'cancel edge', 'drain edge', 'renewal edge']],
    ['a repair after a reboot', ['apply home', 'cancel home', 'reboot home', 'takeover home', 'repair home']],
    [
      'a renewal after a drain that replaced a paused run',
      ['apply edge', 'pause edge', 'drain edge', 'renewal edge'],
    ],
    ["a drain that replaces a canary's run", ['rollout edge', 'pause edge', 'drain edge']],
    ['a restore', ['canary edge', 'backup edge', 'cancel-rollout edge', 'restore edge']],
  ])("%s doesn't apply a change that a person has stopped", async (_, steps) => {
    expect(await runSequence(template, steps)).toBeNull()
  })

  it.each<[string, Step[]]>([
    ['a replaced recovery key stays removed', ['backup edge', 'replace-key edge', 'restore edge']],
    [
      'a deleted secret stays deleted',
      ['set-secret edge', 'backup edge', 'delete-secret edge', 'restore edge'],
    ],
    [
      "a plan doesn't deliver a secret that was deleted and set again",
      ['set-secret edge', 'plan edge', 'delete-secret edge', 'set-secret edge', 'approve edge'],
    ],
  ])('%s', async (_, steps) => {
    expect(await runSequence(template, steps)).toBeNull()
  })

  it.each(Object.entries(LIFE_SEQUENCES))('%s', async (_, steps) => {
    expect(await runSequence(template, steps)).toBeNull()
  })

  it.each<Step>(['early-move home 0', 'early-move edge 1'])(
    'a host that connects while the others move needs no second command: %s',
    async (step) => {
      let status = ''
      const broken = await runSequence(template, [step, 'wait home'], async (site) => {
        status = (await site.cli('status', step.split(' ')[1] ?? '')).out
      })
      expect([broken, status]).toEqual([null, expect.stringMatching(/^\w+ is healthy/)])
    },
  )

  it('a restored rollout stops at a canary whose change was replaced after the backup', async () => {
    const before: Step[] = ['canary edge', 'backup edge', 'apply edge', 'wait edge']
    const after: Step[] = ['restore edge', 'resume-rollout edge', 'wait edge', 'wait edge']
    let states: unknown
    const broken = await runSequence(template, [...before, ...after], async ({ state }) => {
      states = [...state.rollouts.values()].map(({ state, items }) => [
        state,
        ...items.map((item) => `${item.name} ${item.state}`),
      ])
    })
    expect([broken, states]).toEqual([null, [['stopped', 'edge failed', 'home pending']]])
  })

  it('the actions take effect, so that the promises are put to the test', async () => {
    const steps: Step[] = [
      'rollout edge',
      'wait edge',
      'drain edge',
      'reboot home',
      'renewal edge',
      'repair home',
      'wait home',
    ]
    let runs: readonly string[] = []
    let renewed: readonly string[] = []
    const broken = await runSequence(template, steps, async ({ coordinator, world }) => {
      const all = await readRuns(coordinator.context.db)
      renewed = world.machines
        .filter(({ ledger }) => JSON.stringify(ledger).includes('CertificateExpiring'))
        .map(({ site }) => site)
      runs = all.map(
        ({ cluster, kind, origin, state }) =>
          `${cluster} ${kind} ${origin.replace(/\/.*/, '')} ${state.kind}`,
      )
    })
    expect(new Set(renewed)).toEqual(new Set(['edge']))
    // Runs of two clusters that start in the same tick have no order.
    expect([broken, runs.toReversed().slice(4).toSorted()]).toEqual([
      null,
      [
        'edge drain user done',
        'edge os-update os-updates done',
        'edge spec rollout done',
        'home os-update os-updates done',
        'home reboot user done',
        'home spec repair done',
        'home spec rollout done',
      ],
    ])
  })

  it.each([65])('the random sequence of seed %i breaks no promise', { timeout: 600_000 }, async (seed) => {
    expect(await checkSeed(template, seed)).toBeNull()
  })
})
