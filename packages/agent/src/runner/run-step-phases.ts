import { setTimeout as wait } from 'node:timers/promises'
import {
  DroverError,
  errorMessageOf,
  type Json,
  redactSecrets,
  type StepKind,
  STEPS,
  type TypedOrder,
} from '@drover/protocol'
import { namedSecretValues, type SecretValues } from '@drover/protocol/secrets'
import type { AgentSettings } from '../core/agent-settings.ts'
import type { JournalRecord } from '../core/journal-record.ts'
import type { PolicyDenial } from '../core/policy.ts'
import {
  advanceStepState,
  type FinalRecord,
  nextStepPhase,
  type StepFailure,
  type StepPhase,
  type StepState,
  stepStateOf,
} from '../core/step-machine.ts'
import { createSecretMask, type SecretMask } from '../core/secret-mask.ts'
import type { HostWriter } from '../host/host.ts'
import { interceptMutations } from '../host/intercept-mutations.ts'
import {
  type ProgressTimer,
  REAL_CLOCK,
  startProgressTimer,
  type TimerClock,
} from '../host/progress-timer.ts'
import { parseMaskedValues, readSecretMask, SECRET_MASKS_FILE } from '../host/read/secret-mask.ts'
import type { StepContext, StepModule } from '../steps/shared/step.ts'
import type { Journal } from './journal.ts'

/** Old secret values stay in k3s's log, so they are kept for masking too, up to this many characters in total. */
const MAX_MASKED_VALUES_LENGTH = 65_536

/** Records the named secrets of a step before it writes them, so that reports and logs can mask them. */
export const recordSecretMasks = async (host: HostWriter, secrets: SecretValues): Promise<void> => {
  const values = Object.values(namedSecretValues(secrets))
  if (values.length === 0) return
  const earlier = parseMaskedValues(await host.files.text(SECRET_MASKS_FILE))
  let length = 0
  const lines = [...new Set([...values, ...earlier])]
    .filter((value) => (length += value.length) <= MAX_MASKED_VALUES_LENGTH)
    .map((value) => `${Buffer.from(value).toString('base64')}\n`)
  await host.files.write(SECRET_MASKS_FILE, lines.join(''), 0o600)
}

export type StepProgress = {
  readonly phase: 'checking' | 'applying' | 'verifying' | 'undoing'
  readonly detail: string
  readonly elapsedMs: number
}

export type AnyStepModule = StepModule<StepKind>

/** Dependencies for running one step. Only tests pass `clock`. */
export type RunStepOptions = StepParts & { readonly clock?: TimerClock }

type StepParts = {
  readonly order: TypedOrder
  readonly module: AnyStepModule
  /**
   * Creates the host interface. The signal aborts its sleeps and downloads; the step and its undo each get
   * their own.
   */
  readonly host: (signal: AbortSignal) => HostWriter
  readonly journal: Journal
  /**
   * Reads the host's policy and VETO files again. Returns why the step may not change the host now, or null
   * if it may.
   */
  readonly denial: () => Promise<PolicyDenial | null>
  readonly secrets: () => Promise<Readonly<Record<string, string>>>
  readonly settings: AgentSettings
  readonly progress: (progress: StepProgress) => void
}

/** How long an undo may go without progress. */
export const UNDO_TIMEOUT_MS = 120_000

type StepRun = {
  readonly options: RunStepOptions
  readonly clock: TimerClock
  readonly context: StepContext<StepKind>
  readonly startedAt: number
  readonly recovered: boolean
  /** The time limit of the step, and later of its undo. */
  timer: ProgressTimer
  phase: StepProgress['phase']
  lastStatus: string
  /** Masks the named secrets that this host got earlier, which k3s's log may quote. */
  mask: SecretMask
}

/** Runs an order's step, resuming from the journal if it has already started, and returns the final record. */
export const runStepPhases = async (options: RunStepOptions): Promise<FinalRecord> => {
  const { journal } = options
  let state: StepState = stepStateOf(journal.records())
  let resumed = state.at !== 'empty' && state.at !== 'received'
  const running = await begin(options, resumed)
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

const begin = async (options: RunStepOptions, recovered: boolean): Promise<StepRun> => {
  const { order, clock = REAL_CLOCK } = options
  const startedAt = clock.monotonic()
  const timer = startProgressTimer(STEPS[order.kind].timeout, clock)
  const running: StepRun = {
    options,
    timer,
    clock,
    startedAt,
    recovered,
    phase: 'checking',
    lastStatus: '',
    mask: createSecretMask([]),
    context: {
      order,
      params: order.params,
      secrets: {},
      settings: options.settings,
      reportProgress: (detail) => reportProgress(running, detail),
      signal: timer.signal,
      elapsed: () => clock.monotonic() - startedAt,
    } as StepContext<StepKind>,
  }
  running.mask = await readSecretMask(options.host(running.context.signal)).catch(() => running.mask)
  return running
}

const reportProgress = (running: StepRun, detail: string): void => {
  running.lastStatus = detail
  running.timer.advance(detail)
  const { phase, options } = running
  options.progress({ phase, detail: maskSecrets(running, detail, 2000), elapsedMs: elapsedOf(running) })
}

const elapsedOf = ({ clock, startedAt }: StepRun): number =>
  Math.max(0, Math.round(clock.monotonic() - startedAt))

const maskSecrets = (running: StepRun, text: string, limit: number): string =>
  redactSecrets(running.mask(text), Object.values(running.context.secrets)).slice(0, limit)

const failureOf = (running: StepRun, error: unknown): StepFailure => {
  const message = errorMessageOf(error)
  const known = error instanceof DroverError ? error : null
  const evidence = known?.evidence ?? (error instanceof Error ? (error.stack ?? '') : '')
  const full = /^(?:ENOSPC|EDQUOT)/.test(message)
  const code = known?.code ?? (full ? 'step.space' : 'step.tool')
  return {
    code,
    message: maskSecrets(running, message, 2000),
    evidence: maskSecrets(running, evidence, 8000),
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

/** Wraps the host so that every change first checks the timeout and the policy. */
const guardedHost = (running: StepRun, signal: AbortSignal): HostWriter =>
  interceptMutations(running.options.host(signal), async (_name, _what, go) => {
    if (signal.aborted) throw timeoutError(running)
    const denial = await running.options.denial()
    if (denial !== null) throw new DroverError(denial.code, denial.message)
    return go()
  })

const timeoutError = (running: StepRun): DroverError =>
  new DroverError('step.timeout', `timed out; last status: ${running.lastStatus}`)

/**
 * Runs one phase until it finishes or the step times out. A phase that ignores the abort signal gets ten more
 * seconds to settle.
 */
const runPhase = async <T>(
  running: StepRun,
  phase: StepProgress['phase'],
  verb: (host: HostWriter, context: StepContext<StepKind>) => Promise<T>,
): Promise<T> => {
  const { signal } = running.context
  running.phase = phase
  const aborted = Promise.withResolvers<never>()
  const end = (): void => aborted.reject(timeoutError(running))
  if (signal.aborted) throw timeoutError(running)
  signal.addEventListener('abort', end, { once: true })
  const work = verb(guardedHost(running, signal), running.context)
  try {
    return await Promise.race([work, aborted.promise])
  } catch (error) {
    if (isAborted(signal)) await waitToSettle(work, 10_000)
    throw error
  } finally {
    signal.removeEventListener('abort', end)
    aborted.promise.catch(() => undefined)
  }
}

const isAborted = (signal: AbortSignal): boolean => signal.aborted

const waitToSettle = async (work: Promise<unknown>, ms: number): Promise<void> => {
  const timer = new AbortController()
  const limit = wait(ms, undefined, { signal: timer.signal }).catch(() => undefined)
  await Promise.race([work.catch(() => undefined), limit])
  timer.abort()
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
