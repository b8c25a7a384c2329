import {
  AGENT_CAPABILITY,
  OWN_FACT_NAMES,
  toPlannerFacts,
  STEPS,
  type View,
  type ClusterViewPatch,
} from '@drover/protocol'
import { readFacts, interceptMutations } from '@drover/agent'
import { afterEach, describe, expect, it } from 'vitest'
import { executeStepOnFakeHost, prepareHostForStepTest } from './execute-order.ts'
import {
  STEP_TEST_CASES,
  removeFakeHostDir,
  STEP_TEST_HOST_ID,
  fakeHostAt,
  stepKindOf,
  createFakeHostDir,
  orderForCase,
} from './step-case.ts'

const roots: string[] = []
afterEach(() => roots.splice(0).forEach(removeFakeHostDir))

type Observed = { readonly facts: Readonly<Record<string, unknown>> }

/** Reads the host's current state (its facts) in the form that the planner uses. */
const observe = async (root: string): Promise<Observed> => {
  const { facts } = await readFacts({
    host: fakeHostAt(root),
    cluster: async () => ({ ready: true, nodes: null }),
  })
  return { facts: toPlannerFacts(facts) }
}

const viewOf = ({ facts }: Observed): View => {
  const host = {
    name: 'one',
    cluster: 'home',
    online: { value: true, seenAt: 0 },
    labels: {},
    arch: 'amd64' as const,
    capability: AGENT_CAPABILITY,
    mayBe: 'any' as const,
    own: facts,
    seenAt: 0,
    external: {},
  }
  return { cluster: 'home', hosts: { [STEP_TEST_HOST_ID]: host }, facts: {} } as View
}

/** True if every predicted value matches. The observed value may have more fields. */
const isSubset = (wanted: unknown, got: unknown): boolean => {
  if (typeof wanted !== 'object' || wanted === null) return wanted === got
  if (typeof got !== 'object' || got === null) return false
  if (Array.isArray(wanted) && wanted.length !== sizeOf(got)) return false
  return Object.entries(wanted).every(([key, value]) =>
    isSubset(value, (got as Record<string, unknown>)[key]),
  )
}

/** Counts keys, because a deleted snapshot is predicted only by its absence. */
const sizeOf = (record: unknown): number => Object.keys(record ?? {}).length

const includes = ({ facts }: Observed, patch: ClusterViewPatch): boolean => {
  const predicted = patch.hosts?.[STEP_TEST_HOST_ID] ?? {}
  return OWN_FACT_NAMES.every((name) => {
    if (!(name in predicted)) return true
    return (
      isSubset(predicted[name], facts[name]) &&
      (name !== 'snapshots' || sizeOf(predicted[name]) === sizeOf(facts[name]))
    )
  })
}

describe.each(STEP_TEST_CASES)('step %s', (kind) => {
  it("running a step changes the host's reported state as the step's `effect` function predicts", async () => {
    const root = createFakeHostDir()
    roots.push(root)
    await prepareHostForStepTest(root, kind)
    const order = orderForCase(kind)
    const seen: Observed[] = [await observe(root)]
    const effect = STEPS[stepKindOf(kind)].effect as (
      view: View,
      host: string,
      params: unknown,
    ) => ClusterViewPatch
    const patch = effect(viewOf(seen[0] ?? (await observe(root))), STEP_TEST_HOST_ID, order.params)
    const predictsHost = OWN_FACT_NAMES.some((name) => name in (patch.hosts?.[STEP_TEST_HOST_ID] ?? {}))
    const matchedBefore = predictsHost && seen.some((one) => includes(one, patch))
    expect(matchedBefore).toBe(false)
    const host = interceptMutations(fakeHostAt(root), async (_name, _what, go) => {
      const result = await go()
      seen.push(await observe(root))
      return result
    })
    expect(await executeStepOnFakeHost({ root, order, host })).toMatchObject({ type: 'DONE' })
    seen.push(await observe(root))
    expect(seen.filter((one) => includes(one, patch))).not.toHaveLength(0)
  })
})
