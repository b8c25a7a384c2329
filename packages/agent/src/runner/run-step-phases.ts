import type { Json } from '@drover/protocol'
import type { JournalRecord } from '../core/journal-record.ts'
import {
  advanceStepState,
  type FinalRecord,
  nextStepPhase,
  type StepFailure,
  type StepPhase,
  type StepState,
  stepStateOf,
} from '../core/step-machine.ts'
import { startProgressTimer } from '../host/progress-timer.ts'
import { readSecretMask } from '../host/read/secret-mask.ts'
import { recordSecretMasks } from './record-secret-masks.ts'
import {
  elapsedOf,
  failureOf,
  maskSecrets,
  runPhase,
  type RunStepOptions,
  startStepRun,
  type StepRun,
} from './step-run.ts'

/** How long an undo may go without progress. */
export const UNDO_TIMEOUT_MS = 120_000

/** Runs an order's step, resuming from the journal if it has already started, and returns the final record. */
export const runStepPhases = async (options: RunStepOptions): Promise<FinalRecord> => {
  const { journal } = options
  let state: StepState = stepStateOf(journal.records())
  let resumed = state.at !== 'empty' && state.at !== 'received'
  const running = await startStepRun(options, resumed)
  for (;;) {
    const verb = nextStepPhase(state, resumed)
    resumed = false
    if (verb.verb === 'stop') return verb.end
    const record = await perform(running, verb, state)
    journal.append(record)
    running.timer.advance(record.type)
    state = advanceStepState(state, record)
  }
}

const perform = async (
  running: StepRun,
  verb: Exclude<StepPhase, { verb: 'stop' }>,
  state: StepState,
): Promise<JournalRecord> => {
  const elapsedMs = elapsedOf(running)
  switch (verb.verb) {
    case 'finish':
      return { type: 'DONE', result: verb.result, recovered: running.recovered, elapsedMs }
    case 'give-up':
      return { type: 'FAILED', ...verb.failure, undone: verb.undone, elapsedMs }
    case 'undo':
      return state.at === 'undoing'
        ? { type: 'UNDONE', ...(await undo(running, verb.notes)) }
        : { type: 'UNDOING', ...verb.failure }
    case 'check':
    case 'begin':
    case 'apply':
    case 'verify':
      return runForward(running, verb).catch((error: unknown) =>
        failureRecord(running, failureOf(running, error), state),
      )
  }
}

/**
 * Returns the journal record for a failure: FAILED if the step hasn't changed the host yet, otherwise
 * UNDOING, which starts the rollback.
 */
const failureRecord = (running: StepRun, failure: StepFailure, state: StepState): JournalRecord => {
  const begun =
    state.at === 'applying' || state.at === 'applied' || (state.at === 'checked' && state.before !== null)
  if (begun) return { type: 'UNDOING', ...failure }
  return { type: 'FAILED', ...failure, undone: 'nothing-to-undo', elapsedMs: elapsedOf(running) }
}

type Forward = Extract<StepPhase, { verb: 'check' | 'begin' | 'apply' | 'verify' }>

const runForward = async (running: StepRun, verb: Forward): Promise<JournalRecord> => {
  const { module } = running.options
  if (verb.verb === 'check') return runPhase(running, 'checking', () => check(running))
  if (verb.verb === 'verify') {
    const result = await runPhase(running, 'verifying', (host, context) =>
      module.verify(host, context, verb.receipt),
    )
    return { type: 'VERIFIED', result: result as Json }
  }
  await loadSecrets(running)
  if (verb.verb === 'apply') {
    return {
      type: 'APPLIED',
      receipt: await runPhase(running, 'applying', async (host, context) => {
        await recordSecretMasks(host, context.secrets)
        running.mask = await readSecretMask(host)
        return module.apply(host, context, verb.notes)
      }),
    }
  }
  const notes =
    verb.notes ??
    (await runPhase(
      running,
      'applying',
      async (host, context) => (await module.note?.(host, context)) ?? null,
    ))
  return { type: 'APPLYING', notes }
}

const check = async (running: StepRun): Promise<JournalRecord> => {
  await loadSecrets(running)
  const result = await running.options.module.check(
    running.options.host(running.context.signal),
    running.context,
  )
  const message = maskSecrets(running, result.message, 2000)
  if (result.is !== 'blocked') return { type: 'CHECKED', outcome: result.is, said: message }
  return {
    type: 'CHECKED',
    outcome: 'blocked',
    said: message,
    code: result.code,
    evidence: maskSecrets(running, result.evidence ?? '', 8000),
  }
}

const loadSecrets = async (running: StepRun): Promise<void> => {
  if (Object.keys(running.context.secrets).length > 0) return
  Object.assign(running.context.secrets, await running.options.secrets())
}

type UndoResult = Omit<Extract<JournalRecord, { type: 'UNDONE' }>, 'type'>

const undo = async (running: StepRun, notes: Json | null): Promise<UndoResult> => {
  const { module } = running.options
  if (module.undo === 'irreversible' || module.undo === 'nothing-to-undo')
    return { undone: module.undo, why: '' }
  if (notes === null) return { undone: 'nothing-to-undo', why: '' }
  // The step's `reportProgress` takes the phase and the timer from the original run.
  running.phase = 'undoing'
  running.timer = startProgressTimer(UNDO_TIMEOUT_MS, running.clock)
  const undoRun: StepRun = {
    ...running,
    context: { ...running.context, signal: running.timer.signal },
  }
  const { undo: undoStep } = module
  try {
    const report = await runPhase(
      undoRun,
      'undoing',
      async (host, context) => (await undoStep(host, context, notes)) ?? null,
    )
    if (report === null) return { undone: 'undone', why: '' }
    return { ...report, why: '', outcome: maskSecrets(running, report.outcome, 1000) }
  } catch (error) {
    return { undone: 'undo-failed', why: failureOf(undoRun, error).message }
  }
}
