import { expect, it } from 'vitest'
import { parseBudgets, parseEvictedPods } from './drain-blockers.ts'
import { findDrainObstacles } from './stuck-drain.ts'

const row = (name: string, phase: string, ...termination: readonly string[]): string =>
  [name, phase, 'StatefulSet', '', '', '{"app":"db"}', ...termination].join('\t')
const budget = (name: string): string => `shop/${name}\t1\t\t{"matchLabels":{"app":"db"}}`
const MANAGER = 'longhorn-system/instance-manager-1'

it.each([
  {
    pod: row('shop/db-0', 'Running', '2026-12-20T15:00:00Z'),
    kind: 'grace',
    command: 'delete pod -n shop db-0 --force',
  },
  {
    pod: row('shop/db-0', 'Running', '2026-12-20T13:00:00Z'),
    kind: 'stuck',
    command: 'delete pod -n shop db-0 --force',
  },
  {
    pod: row('shop/db-0', 'Failed', '2026-12-20T13:00:00Z', '["a.io/b"]'),
    kind: 'stuck',
    command: 'patch pod -n shop db-0',
  },
  {
    pod: row('shop/db-0', 'Running'),
    budgets: [budget('a'), budget('b')],
    kind: 'budget',
    command: 'delete pdb -n shop b',
  },
  {
    pod: row(MANAGER, 'Running'),
    blocked: [MANAGER],
    kind: 'longhorn',
    command: 'patch settings.longhorn.io',
  },
])(
  'a pod that stays has one cause, with the remedy kubectl $command',
  ({ pod, budgets = [], blocked = [], kind, command }) => {
    const state = {
      pods: parseEvictedPods(pod, ''),
      budgets: parseBudgets(budgets.join('\n')),
      blocked,
      lastReplicas: ['shop/data'],
      owners: { budgets: new Map(), replicas: new Map() },
      now: Date.parse('2026-12-20T14:00:00Z'),
    }
    expect(findDrainObstacles(state)).toMatchObject([
      { kind, remedy: expect.stringContaining(`kubectl ${command}`) as string },
    ])
  },
)
