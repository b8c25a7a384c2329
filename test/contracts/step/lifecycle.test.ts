import { existsSync } from 'node:fs'
import { DROVER_LAYOUT, STEPS, type StepKind } from '@drover/protocol'
import {
  type HostMutationName,
  findUnmanagedK3sFiles,
  K3S_INSTALL_INDICATORS,
  stepModuleOf,
  DEFAULT_RELEASE_URL,
  type StepContext,
  interceptMutations,
} from '@drover/agent'
import { describe, expect, it } from 'vitest'
import { readK3sEventLog } from '../../kit/fake-host/fake-host.ts'
import { executeStepOnFakeHost, captureHostState } from './execute-order.ts'
import { createPreparedHostFactory } from './prepared-hosts.ts'
import {
  STEP_TEST_CASES,
  fakeHostAt,
  stepKindOf,
  orderForCase,
  STEP_TEST_SECRETS,
  type StepTestCase,
} from './step-case.ts'

const fresh = createPreparedHostFactory()

const contextOf = (kind: StepTestCase): StepContext<StepKind> => {
  const order = orderForCase(kind)
  const settings = { releaseBase: DEFAULT_RELEASE_URL, coordinators: ['https://10.0.0.1:8443'], pin: 'cGlu' }
  const signal = new AbortController().signal
  return {
    order,
    params: order.params,
    secrets: STEP_TEST_SECRETS,
    settings,
    reportProgress: () => undefined,
    signal,
    elapsed: () => 0,
  }
}

/**
 * Returns the files that would make the host's inventory report a k3s installation that Drover doesn't
 * manage.
 */
const foreignOn = (root: string): readonly string[] => {
  const exists = (path: string): boolean => existsSync(`${root}${path}`)
  return findUnmanagedK3sFiles(
    new Set(K3S_INSTALL_INDICATORS.filter(exists)),
    [DROVER_LAYOUT.installed, DROVER_LAYOUT.claim].some(exists),
  )
}

/**
 * Runs a step and makes its `at`-th change to the host fail, before or after the change takes effect. Asserts
 * that k3s never looks like an installation that Drover doesn't manage. Returns the result and the number of
 * changes attempted.
 */
const runWithFailure = async (root: string, kind: StepTestCase, fault: { at: number; after: boolean }) => {
  const foreign: string[] = []
  const changes: HostMutationName[] = []
  let undoing = false
  const host = interceptMutations(fakeHostAt(root), async (name, _what, go) => {
    foreign.push(...foreignOn(root))
    if (undoing) return go()
    changes.push(name)
    if (changes.length !== fault.at) return go()
    if (fault.after) await go()
    throw new Error(`change ${String(fault.at)} (${name}) was made to fail`)
  })
  const hook = (when: 'before' | 'after', record: { type: string }): void => {
    if (when === 'after' && record.type === 'UNDOING') undoing = true
  }
  const end = await executeStepOnFakeHost({ root, order: orderForCase(kind), host, hook })
  // k3s is legitimately unmanaged before adoption and after release.
  if (kind !== 'k3s.adopt' && kind !== 'k3s.release')
    expect({ ...fault, foreign: [...foreign, ...foreignOn(root)] }).toEqual({ ...fault, foreign: [] })
  return { end, changes: changes.length }
}

/** Returns the host's state after the undo. For a step without undo, returns the result of running it again. */
const afterFailure = async (root: string, kind: StepTestCase): Promise<unknown> =>
  typeof stepModuleOf(stepKindOf(kind)).undo === 'function'
    ? captureHostState(root)
    : (await executeStepOnFakeHost({ root, order: orderForCase(kind, 1) })).type

describe.each(STEP_TEST_CASES)('step %s', (kind) => {
  it('a finished step\'s check returns "satisfied", or "needed" for steps that always run', async () => {
    const root = await fresh(kind)
    const end = await executeStepOnFakeHost({ root, order: orderForCase(kind) })
    expect(end).toMatchObject({ type: 'DONE', recovered: false })
    expect(STEPS[stepKindOf(kind)].result.safeParse('result' in end ? end.result : null).success).toBe(true)
    const check = await stepModuleOf(stepKindOf(kind)).check(fakeHostAt(root), contextOf(kind))
    expect(check.is).toBe(/\.(?:read|drain|drill|compact|disarm)$/.test(kind) ? 'needed' : 'satisfied')
  })

  it('running a step a second time leaves the host unchanged', async () => {
    const root = await fresh(kind)
    await executeStepOnFakeHost({ root, order: orderForCase(kind) })
    const once = { picture: captureHostState(root, true), ledger: readK3sEventLog(root) }
    const again = await executeStepOnFakeHost({ root, order: orderForCase(kind, 1) })
    expect(again).toMatchObject({ type: 'DONE' })
    expect({ picture: captureHostState(root, true), ledger: readK3sEventLog(root) }).toEqual(once)
  })

  it("a step that fails at any host change is undone or can be rerun, and k3s stays marked as Drover's", async () => {
    const counted = await runWithFailure(await fresh(kind), kind, { at: 0, after: false })
    expect(counted.end.type).toBe('DONE')
    const wanted =
      typeof stepModuleOf(stepKindOf(kind)).undo === 'function' ? captureHostState(await fresh(kind)) : 'DONE'
    for (const after of [false, true]) {
      for (let at = 1; at <= counted.changes; at += 1) {
        const root = await fresh(kind)
        const { end } = await runWithFailure(root, kind, { at, after })
        if (end.type === 'DONE') continue // The step succeeded despite the injected failure, for example because it hit a cleanup.
        expect({ at, after, end: end.type, left: await afterFailure(root, kind) }).toEqual({
          at,
          after,
          end: 'FAILED',
          left: wanted,
        })
      }
    }
  })
})
