import { existsSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { DROVER_LAYOUT } from '@drover/protocol'
import {
  type HostMutationName,
  findUnmanagedK3sFiles,
  K3S_INSTALL_INDICATORS,
  loadStepModule,
  interceptMutations,
} from '@drover/agent'
import { expect } from 'vitest'
import { executeStepOnFakeHost, captureHostState } from './execute-order.ts'
import { fakeHostAt, stepKindOf, orderForCase, type StepTestCase } from './step-case.ts'

/**
 * Returns the files that would make the host's inventory report a k3s installation that Drover doesn't
 * manage.
 */
const unmanagedK3sFilesOn = (root: string): readonly string[] => {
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
    foreign.push(...unmanagedK3sFilesOn(root))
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
    expect({ ...fault, foreign: [...foreign, ...unmanagedK3sFilesOn(root)] }).toEqual({
      ...fault,
      foreign: [],
    })
  return { end, changes: changes.length }
}

/** Returns the host's state after the undo. For a step without undo, returns the result of running it again. */
const afterFailure = async (root: string, kind: StepTestCase): Promise<unknown> =>
  typeof (await loadStepModule(stepKindOf(kind))).undo === 'function'
    ? captureHostState(root)
    : (await executeStepOnFakeHost({ root, order: orderForCase(kind, 1) })).type

/**
 * Makes up to `limit` of a step's changes fail, evenly spread, each on a fresh host. Returns the failures
 * after which the step wasn't undone, or couldn't be run again.
 */
export const findUnrecoveredFailures = async (
  fresh: () => Promise<string>,
  kind: StepTestCase,
  limit: number,
): Promise<readonly object[]> => {
  const counted = await runWithFailure(await fresh(), kind, { at: 0, after: false })
  expect(counted.end.type).toBe('DONE')
  const wanted =
    typeof (await loadStepModule(stepKindOf(kind))).undo === 'function'
      ? captureHostState(await fresh())
      : 'DONE'
  const stride = Math.max(1, Math.ceil(counted.changes / limit))
  const found: object[] = []
  for (const after of [false, true]) {
    for (let at = counted.changes; at >= 1; at -= stride) {
      const root = await fresh()
      const { end } = await runWithFailure(root, kind, { at, after })
      if (end.type === 'DONE') continue // The step succeeded despite the injected failure, for example because it hit a cleanup.
      // A dump is never loaded twice. volume-steps.test.ts covers the refusal.
      if (kind === 'volume.load' && end.type === 'FAILED') continue
      const left = await afterFailure(root, kind)
      if (end.type !== 'FAILED' || !isDeepStrictEqual(left, wanted))
        found.push({ at, after, end: end.type, left, wanted })
    }
  }
  return found
}
