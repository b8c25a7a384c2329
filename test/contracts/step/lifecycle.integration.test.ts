import { STEPS, type StepKind } from '@drover/protocol'
import { loadStepModule, DEFAULT_RELEASE_URL, type StepContext } from '@drover/agent'
import { describe, expect, it } from 'vitest'
import { readK3sEventLog } from '../../kit/fake-host/fake-host.ts'
import { executeStepOnFakeHost, captureHostState } from './execute-order.ts'
import { findUnrecoveredFailures } from './inject-failures.ts'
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
/** crash.slow.test.ts makes every change fail. */
const SAMPLED_CHANGES = 8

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

describe.each(STEP_TEST_CASES)('step %s', (kind) => {
  it('a finished step\'s check returns "satisfied", or "needed" for steps that always run', async () => {
    const root = await fresh(kind)
    const end = await executeStepOnFakeHost({ root, order: orderForCase(kind) })
    expect(end).toMatchObject({ type: 'DONE', recovered: false })
    expect(STEPS[stepKindOf(kind)].result.safeParse('result' in end ? end.result : null).success).toBe(true)
    const check = await (await loadStepModule(stepKindOf(kind))).check(fakeHostAt(root), contextOf(kind))
    expect(check.is).toBe(
      /\.(?:read|drain|drill|compact|disarm|backup|restore-file)$|^volume\.copy/.test(kind)
        ? 'needed'
        : 'satisfied',
    )
  })

  it('running a step a second time leaves the host unchanged', async () => {
    const root = await fresh(kind)
    await executeStepOnFakeHost({ root, order: orderForCase(kind) })
    const once = { picture: captureHostState(root, true), ledger: readK3sEventLog(root) }
    const again = await executeStepOnFakeHost({ root, order: orderForCase(kind, 1) })
    expect(again).toMatchObject({ type: 'DONE' })
    expect({ picture: captureHostState(root, true), ledger: readK3sEventLog(root) }).toEqual(once)
  })

  it("a step that fails at a host change is undone or can be rerun, and k3s stays marked as Drover's", async () => {
    expect(await findUnrecoveredFailures(() => fresh(kind), kind, SAMPLED_CHANGES)).toEqual([])
  })
})
