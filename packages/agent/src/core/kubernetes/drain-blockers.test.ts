import { describe, expect, it } from 'vitest'
import {
  budgetSelectsPod,
  parseBudgets,
  parseEvictedPods,
  describeForcedDrain,
  describeBlockedPods,
} from './drain-blockers.ts'

const PODS = [
  'shop/web-1\tRunning\tReplicaSet\tcache tmp\t\t{"app":"web","tier":"front"}',
  'shop/db-0\tRunning\tStatefulSet\t\tdata\t{"app":"db"}',
  'shop/far-0\tRunning\tStatefulSet\t\tremote\t{"app":"far"}',
  'shop/log-x\tRunning\tDaemonSet\tbuf\t\t{"app":"log"}',
  'shop/job-1\tSucceeded\tJob\tout\t\t{"app":"job"}',
  'other/bare\tPending\t\t\t\t',
].join('\n')
const VOLUMES = 'shop/data\tpvc-1\t/var/lib/rancher/k3s/storage/pvc-1\nshop/remote\tpvc-2\t\n/\tfree\t/srv\n'
const BUDGETS = [
  'shop/web\t0\t2026-12-20T14:03:00Z\t{"matchLabels":{"app":"web"}}',
  'shop/roomy\t1\t\t{"matchLabels":{"app":"web"}}',
  'other/web\t0\t\t{"matchLabels":{"app":"web"}}',
  'shop/data\t0\t\t{"matchExpressions":[{"key":"app","operator":"In","values":["db","far"]}]}',
].join('\n')

const pods = parseEvictedPods(PODS, VOLUMES)
const budgets = parseBudgets(BUDGETS)

describe('pods that block a drain', () => {
  it('lists the pods that a drain evicts, with their host-local data', () =>
    expect(pods.map(({ name, data }) => [name, ...data])).toEqual([
      ['shop/web-1', 'emptyDir cache', 'emptyDir tmp'],
      ['shop/db-0', 'PersistentVolume pvc-1'],
      ['shop/far-0'],
      ['other/bare'],
    ]))

  it('the drain error names each blocking PodDisruptionBudget, its pods, and since when it blocks', () =>
    expect(describeBlockedPods(['shop/web-1', 'shop/db-0'], { pods, budgets })).toBe(
      'PodDisruptionBudget shop/web (disruptionsAllowed: 0 since 2026-12-20T14:03:00Z) holds shop/web-1; PodDisruptionBudget shop/data (disruptionsAllowed: 0) holds shop/db-0',
    ))

  it('a PodDisruptionBudget without a selector is left out, and one with an empty selector is kept', () =>
    expect(parseBudgets('shop/none\t0\t\t\nshop/all\t0\t\t{}')).toMatchObject([{ name: 'shop/all' }]))

  it('the drain error still names the blocked pods when no PodDisruptionBudget could be read', () =>
    expect(describeBlockedPods(['shop/web-1'], { pods: [], budgets: [] })).toBe(
      'a PodDisruptionBudget holds shop/web-1',
    ))

  it.each([
    ['In', ['db'], true],
    ['NotIn', ['db'], false],
    ['Exists', [], true],
    ['DoesNotExist', [], false],
  ])(
    'a PodDisruptionBudget selects pods correctly with the label selector operator %s',
    (operator, values, wanted) => {
      const [budget] = parseBudgets(
        `shop/x\t0\t\t${JSON.stringify({ matchExpressions: [{ key: 'app', operator, values }] })}`,
      )
      const [, db] = pods
      if (budget === undefined || db === undefined) throw new Error('not read')
      expect(budgetSelectsPod(budget, db)).toBe(wanted)
    },
  )
})

describe('describeForcedDrain', () => {
  it('the forced drain warning names the pods to be deleted and the local data that would be lost', () =>
    expect(describeForcedDrain(pods)).toBe(
      '. Forcing it would delete shop/web-1, shop/db-0, shop/far-0, other/bare; lost with the host: data of shop/web-1 (emptyDir cache, emptyDir tmp), shop/db-0 (PersistentVolume pvc-1)',
    ))

  it('the forced drain warning names ten pods and counts the rest', () => {
    const many = Array.from({ length: 12 }, (_, at) => ({ name: `a/p${String(at)}`, labels: {}, data: [] }))
    expect(describeForcedDrain(many)).toMatch(/a\/p9 and 2 more; none of them has data on the host$/)
    expect(describeForcedDrain([])).toBe('')
  })
})
