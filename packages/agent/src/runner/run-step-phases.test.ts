import type { StepKind } from '@drover/protocol'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { captureHostState } from '@drover/test/contracts/step/execute-order.ts'
import { fakeHostAt, orderForCase, STEP_TEST_SECRETS } from '@drover/test/contracts/step/step-case.ts'
import { fakeTimerClock } from '@drover/test/kit/resident/fake-timer-clock.ts'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { DEFAULT_RELEASE_URL } from '../core/agent-settings.ts'
import type { PolicyDenial } from '../core/policy.ts'
import { k3sConfigStep } from '../steps/k3s/k3s-config.ts'
import type { StepModule } from '../steps/shared/step.ts'
import { openJournal } from './journal.ts'
import { recordSecretMasks } from './record-secret-masks.ts'
import { runStepPhases } from './run-step-phases.ts'
import type { RunStepOptions, StepProgress } from './step-run.ts'

const fresh = createPreparedHostFactory()
const order = orderForCase('k3s.config')
const run = async (root: string, change: Partial<RunStepOptions>) => {
  const journal = openJournal(`${root}.journal`, { order: order.id, attempt: 1 })
  const options: RunStepOptions = {
    order,
    module: k3sConfigStep,
    host: () => fakeHostAt(root),
    journal,
    denial: async () => null,
    secrets: async () => STEP_TEST_SECRETS,
    settings: { releaseBase: DEFAULT_RELEASE_URL, coordinators: [], pin: null },
    progress: () => undefined,
    ...change,
  }
  const end = await runStepPhases(options).finally(() => journal.close())
  return { end, types: journal.records().map(({ type }) => type), text: JSON.stringify(journal.records()) }
}

/** The k3s.config module with some phases replaced. */
const moduleWith = (verbs: Partial<StepModule<StepKind>>): StepModule<StepKind> => ({
  ...k3sConfigStep,
  ...verbs,
})

describe('runStepPhases', () => {
  it('a step writes each phase to its journal before it starts the next', async () => {
    const { types } = await run(await fresh('k3s.config'), {})
    expect(types).toEqual(['CHECKED', 'APPLYING', 'APPLIED', 'VERIFIED', 'DONE'])
  })

  it.each([
    ['new', (minute: number) => `${String(minute)} MiB copied`, { type: 'DONE' }],
    [
      'the same',
      () => 'copying',
      { type: 'FAILED', code: 'step.timeout', message: 'timed out; last status: copying' },
    ],
    ['no', () => '', { type: 'FAILED', code: 'step.timeout', message: 'timed out' }],
  ])(
    'a step outlasts its timeout only with progress: %s status each minute',
    async (_what, statusAt, end) => {
      const root = await fresh('k3s.config')
      vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] })
      onTestFinished(() => void vi.useRealTimers())
      const apply: StepModule<StepKind>['apply'] = async (host, context, notes) => {
        for (let minute = 0; minute < 5; minute += 1) {
          context.reportProgress(statusAt(minute))
          vi.advanceTimersByTime(60_000)
        }
        return k3sConfigStep.apply(host, context, notes)
      }
      expect((await run(root, { module: moduleWith({ apply }), clock: fakeTimerClock })).end).toMatchObject(
        end,
      )
    },
  )

  it('a step skips its apply phase when its check finds nothing to change', async () => {
    const { types, end } = await run(await fresh('k3s.start'), {})
    expect(types).toEqual(['CHECKED', 'VERIFIED', 'DONE'])
    expect(end).toMatchObject({ recovered: false, result: { changed: [] } })
  })

  it('a step stops changing the host and fails when the VETO file appears midway', async () => {
    const root = await fresh('k3s.config')
    let calls = 0
    const denial = async (): Promise<PolicyDenial | null> =>
      (calls += 1) > 6 ? { code: 'order.veto', message: 'VETO is there' } : null
    const { end, types } = await run(root, { denial })
    expect(end).toMatchObject({ type: 'FAILED', code: 'order.veto', undone: 'undo-failed' })
    expect(types.slice(-3)).toEqual(['UNDOING', 'UNDONE', 'FAILED'])
  })

  it('a step is rolled back when its verification fails', async () => {
    const root = await fresh('k3s.config')
    const before = captureHostState(root)
    const { end } = await run(root, {
      module: moduleWith({
        verify: async () => {
          throw new Error('not so')
        },
      }),
    })
    expect(end).toMatchObject({ type: 'FAILED', code: 'step.tool', message: 'not so', undone: 'undone' })
    expect(captureHostState(root)).toEqual(before)
  })

  it('reports a failed undo with its reason', async () => {
    const module = moduleWith({
      verify: async () => {
        throw new Error('not so')
      },
      undo: async () => {
        throw new Error('cannot')
      },
    })
    const { end } = await run(await fresh('k3s.config'), { module })
    expect(end).toMatchObject({
      type: 'FAILED',
      message: 'not so; the rollback failed: cannot',
      undone: 'undo-failed',
    })
  })

  it('a step fails with code step.space when the disk is full', async () => {
    const full = Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' })
    const { end } = await run(await fresh('k3s.config'), {
      module: moduleWith({
        apply: async () => {
          throw full
        },
      }),
    })
    expect(end).toMatchObject({ type: 'FAILED', code: 'step.space', undone: 'undone' })
  })

  it("keeps the order's secrets out of the journal and progress reports", async () => {
    const reports: StepProgress[] = []
    const module = moduleWith({
      apply: async (_host, context) => {
        context.reportProgress(`the token is ${STEP_TEST_SECRETS['server-token']}`)
        throw new Error(`k3s said: ${STEP_TEST_SECRETS['agent-token']} is wrong`)
      },
    })
    const { end, text } = await run(await fresh('k3s.config'), {
      module,
      progress: (progress) => reports.push(progress),
    })
    expect(end).toMatchObject({ message: 'k3s said: [secret] is wrong' })
    for (const secret of Object.values(STEP_TEST_SECRETS))
      expect(`${text} ${JSON.stringify(reports)}`).not.toContain(secret)
  })

  it("a step changes nothing when its secrets can't be decrypted", async () => {
    const root = await fresh('k3s.config')
    const before = captureHostState(root)
    const { end } = await run(root, { secrets: () => Promise.reject(new Error('no key')) })
    expect(end).toMatchObject({ type: 'FAILED', undone: 'nothing-to-undo' })
    expect(captureHostState(root)).toEqual(before)
  })
})

it("a step's error masks a named secret that an earlier order brought", async () => {
  const root = await fresh('k3s.config')
  await recordSecretMasks(fakeHostAt(root), { 'named:db': 'planted value' })
  const module = moduleWith({ check: () => Promise.reject(new Error('k3s refuses planted value')) })
  expect((await run(root, { module })).end).toMatchObject({ message: 'k3s refuses [secret]' })
})
